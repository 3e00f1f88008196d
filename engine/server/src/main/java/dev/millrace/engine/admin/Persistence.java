package dev.millrace.engine.admin;

import java.util.function.Consumer;

/**
 * Snapshots and bases, as SAVE, BGSAVE and BGREWRITEAOF ask for them. Called on the executor
 * thread.
 */
public interface Persistence {
  /** What became of a request. */
  enum Answer {
    /** It runs now. */
    STARTED,
    /** It will run once the snapshot under way has ended. */
    SCHEDULED,
    /** One of the same kind is under way. */
    ALREADY,
    /** Another kind is under way, and waiting was not asked for. */
    BUSY
  }

  /**
   * Saves the dataset to the RDB file.
   *
   * @param mayWait whether it may be put off until a base under way is taken
   * @param ended told on the executor thread whether the file is there; only after STARTED or
   *     SCHEDULED
   */
  Answer save(boolean mayWait, Consumer<Boolean> ended);

  /** The same for SAVE, which may wait. As in Redis, its failure does not stop writes. */
  Answer saveInForeground(Consumer<Boolean> ended);

  /**
   * Takes a new base for the log; waits for a save under way. Where no log runs that a restart
   * would read, one of that base alone is written.
   */
  Answer takeBase();

  /** What BGSAVE CANCEL found. */
  enum Cancelled {
    RUNNING,
    SCHEDULED,
    NOTHING
  }

  /** Cancels the save that was requested; its requester is told that the file was not written. */
  Cancelled cancelSave();

  /** When the dataset was last saved whole, in milliseconds since the epoch. */
  long lastSaveMillis();
}
