package dev.millrace.engine.recovery;

import java.io.IOException;

/** A log holds something that is no command, or ends within one. */
final class NoCommandException extends IOException {
  private static final long serialVersionUID = 1L;

  /**
   * What was found.
   *
   * @param offset where the last good command ends, or not far before
   */
  NoCommandException(long offset, String mistake) {
    super("the AOF contains no valid command after offset " + offset + ": " + mistake);
  }
}
