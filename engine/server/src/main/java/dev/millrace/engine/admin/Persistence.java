package dev.millrace.engine.admin;

import java.util.function.Consumer;

/** The operations behind SAVE, BGSAVE and BGREWRITEAOF. Called on the executor thread. */
public interface Persistence {
  /** The outcome of a request. */
  enum Answer {
    /** The operation has started. */
    STARTED,
    /** The operation will start after the current snapshot ends. */
    SCHEDULED,
    /** An operation of the same kind is in progress. */
    ALREADY,
    /** An operation of another kind is in progress, and scheduling was not requested. */
    BUSY
  }

  /**
   * Saves the dataset to the RDB file.
   *
   * @param mayWait whether to schedule the save if an AOF base is being written
   * @param ended called on the executor thread with true if the file was written; only after
   *     STARTED or SCHEDULED
   */
  Answer save(boolean mayWait, Consumer<Boolean> ended);

  /**
   * Saves the dataset for SAVE, scheduling it if necessary. As in Redis, a failure does not block
   * writes.
   */
  Answer saveInForeground(Consumer<Boolean> ended);

  /**
   * Writes a new AOF base, after any save in progress. If no AOF is kept for restarts, writes an
   * AOF that consists of the base only.
   */
  Answer takeBase();

  /** The state of the save that BGSAVE CANCEL cancelled. */
  enum Cancelled {
    RUNNING,
    SCHEDULED,
    NOTHING
  }

  /** Cancels the requested save, and notifies the requester that the file was not written. */
  Cancelled cancelSave();

  /** Time of the last complete save, in Unix milliseconds. */
  long lastSaveMillis();
}
