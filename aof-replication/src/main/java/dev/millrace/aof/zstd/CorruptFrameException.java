package dev.millrace.aof.zstd;

import java.io.IOException;

/**
 * Thrown when a zstd frame or the seek table is corrupt or truncated. Retrying the read will not
 * help.
 */
public final class CorruptFrameException extends IOException {
  private static final long serialVersionUID = 1;

  private final String problem;

  /** Reports corruption in the file or object {@code name}. */
  public CorruptFrameException(String name, String detail) {
    super(name + " is corrupt (" + detail + ")");
    this.problem = "is corrupt (" + detail + ")";
  }

  /** Reports corruption in a specific data frame. */
  public static CorruptFrameException ofFrame(
      String name, SeekTable table, int frame, String reason) {
    return new CorruptFrameException(
        name, "zstd frame " + frame + " at byte " + table.position(frame) + ": " + reason);
  }

  /** The message without the name of the file or object. */
  public String problem() {
    return problem;
  }
}
