package dev.millrace.engine.recovery.stream;

import java.io.IOException;

/**
 * A replication stream or an AOF is intact, but holds a command that this server cannot execute.
 */
public final class UnsupportedCommandException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean partlyApplied;

  /** Creates the exception for a command that left the dataset unchanged. */
  public UnsupportedCommandException(String message) {
    this(message, false);
  }

  private UnsupportedCommandException(String message, boolean partlyApplied) {
    super(message);
    this.partlyApplied = partlyApplied;
  }

  /**
   * Creates the exception for a command received from the master.
   *
   * @param command the description from {@code Unsupported}
   * @param partlyApplied whether the command or its transaction was partly applied
   */
  public static UnsupportedCommandException ofMaster(String command, boolean partlyApplied) {
    return new UnsupportedCommandException("the master sent " + command, partlyApplied);
  }

  /** Whether the dataset now holds a part of a transaction. */
  public boolean isPartlyApplied() {
    return partlyApplied;
  }
}
