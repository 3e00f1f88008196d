package dev.millrace.engine.snapshot;

import java.io.IOException;

/** Thrown for RDB data that is corrupt, truncated or in an unsupported newer format. */
public final class RdbFormatException extends IOException {
  private final long offset;

  /**
   * @param message what is wrong, without the offset
   * @param offset where, in bytes from the start of the file or payload
   */
  public RdbFormatException(String message, long offset) {
    super(message + " (at offset " + offset + ")");
    this.offset = offset;
  }

  /** The byte offset of the error within the file or payload. */
  public long offset() {
    return offset;
  }
}
