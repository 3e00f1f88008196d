package dev.millrace.aof;

/** The state of a journal. */
public enum JournalState {
  RUNNING,
  /**
   * There is no room on the disk. Nothing is lost: what could not be written waits in the backlog
   * and is tried again. New writes must be refused meanwhile.
   */
  DISK_FULL,
  /** The same, because no file can be opened. */
  NO_DESCRIPTORS,
  /**
   * A write or an fsync has failed. What the disk holds past the durable offset is unknown, and
   * another attempt could only hide that, so this journal is over: the server needs a new AOF.
   */
  FAILED,
  /** It has written everything and closed its files. */
  STOPPED;

  /** Whether it waits for a resource, and meanwhile takes no event from its ring. */
  public boolean isWaiting() {
    return this == DISK_FULL || this == NO_DESCRIPTORS;
  }

  /** Whether it cannot write, although it should. */
  public boolean isFailing() {
    return isWaiting() || this == FAILED;
  }

  /** Whether it will never write again. */
  public boolean isOver() {
    return this == FAILED || this == STOPPED;
  }
}
