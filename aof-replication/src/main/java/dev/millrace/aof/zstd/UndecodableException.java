package dev.millrace.aof.zstd;

import java.io.IOException;

/**
 * Thrown when a compressed RDB or replication stream (see {@link Envelope}) is corrupt, truncated
 * or in an unsupported format.
 */
public final class UndecodableException extends IOException {
  private static final long serialVersionUID = 1;

  private final boolean taintsEarlierBytes;

  UndecodableException(String message, boolean taintsEarlierBytes) {
    super(message);
    this.taintsEarlierBytes = taintsEarlierBytes;
  }

  /**
   * Whether the caller had already received a part of the frame when the corruption was detected.
   * Those bytes may be wrong.
   */
  public boolean taintsEarlierBytes() {
    return taintsEarlierBytes;
  }
}
