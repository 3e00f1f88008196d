package dev.millrace.aof.append;

/** The state of a journal. */
public enum JournalState {
  RUNNING,
  /**
   * The disk is full. No data is lost: unwritten bytes stay in the backlog and are retried. New
   * writes must be refused in the meantime.
   */
  DISK_FULL,
  /** Like {@link #DISK_FULL}, but file descriptors are exhausted. */
  NO_DESCRIPTORS,
  /**
   * A write or fsync failed. This state is terminal, and the server needs a new AOF. The file
   * content past the durable offset is unknown, so a retry could mask data loss.
   */
  FAILED,
  /** The journal has written everything and closed its files. */
  STOPPED;

  /** Whether the journal is blocked on a resource and not consuming ring events. */
  public boolean isWaiting() {
    return this == DISK_FULL || this == NO_DESCRIPTORS;
  }

  /** Whether an error or a lack of resources prevents writing. */
  public boolean isFailing() {
    return isWaiting() || this == FAILED;
  }

  /** Whether this is a terminal state. */
  public boolean isTerminal() {
    return this == FAILED || this == STOPPED;
  }
}
