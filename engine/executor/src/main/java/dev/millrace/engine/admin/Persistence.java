package dev.millrace.engine.admin;

import java.util.function.Consumer;

/** The operations behind SAVE, BGSAVE and BGREWRITEAOF. Called on the executor thread. */
public interface Persistence {
  /** The outcome of a request. */
  enum Outcome {
    /** The operation has started. */
    STARTED,
    /** The operation will start after the current snapshot ends. */
    SCHEDULED,
    /** An operation of the same kind is in progress. */
    ALREADY,
    /**
     * The request was refused, because a different operation is in progress and the caller did not
     * ask to wait. An example is BGSAVE without SCHEDULE during an AOF rewrite.
     */
    BUSY
  }

  /**
   * Saves the dataset to the RDB file.
   *
   * @param mayWait whether to schedule the save if an AOF base snapshot is being written
   * @param ended called on the executor thread, with true if the file was written; called only if
   *     this method returns STARTED or SCHEDULED
   */
  Outcome save(boolean mayWait, Consumer<Boolean> ended);

  /**
   * Saves the dataset for the SAVE command. If the save cannot start now, it is scheduled. As in
   * Redis, a failed SAVE does not make the server refuse writes.
   */
  Outcome saveInForeground(Consumer<Boolean> ended);

  /**
   * Writes a new AOF base snapshot, once any running save has finished. With {@code appendonly no},
   * writes an AOF that consists of that snapshot only.
   */
  Outcome takeBase();

  /** What BGSAVE CANCEL cancelled: a running save, a scheduled save, or nothing. */
  enum Cancelled {
    RUNNING,
    SCHEDULED,
    NOTHING
  }

  /**
   * Implements BGSAVE CANCEL: cancels a scheduled or running save. The callback of that save is
   * called with false.
   */
  Cancelled cancelSave();

  /** Time of the last complete save, in Unix milliseconds. */
  long lastSaveMillis();
}
