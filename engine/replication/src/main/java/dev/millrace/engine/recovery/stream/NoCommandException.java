package dev.millrace.engine.recovery.stream;

import java.io.IOException;

/** An AOF contains malformed data, or ends in the middle of a command. */
public final class NoCommandException extends IOException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param offset where the last valid command ends, or a slightly earlier offset
   */
  public NoCommandException(long offset, String reason) {
    super("the AOF contains no valid command after offset " + offset + ": " + reason);
  }
}
