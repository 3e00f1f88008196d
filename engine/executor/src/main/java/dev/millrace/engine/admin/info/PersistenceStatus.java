package dev.millrace.engine.admin.info;

/**
 * Supplies the values for INFO PERSISTENCE. Called on the executor thread. A duration is -1 if not
 * available.
 */
public interface PersistenceStatus {
  /** Whether a snapshot is being written, either to the RDB file or for replicas. */
  boolean isSaving();

  /** Time of the last complete save, in Unix milliseconds. */
  long lastSaveMillis();

  /** Whether the last save succeeded. */
  boolean lastSaveOk();

  /** Number of consecutive failed saves. */
  long saveFailuresInARow();

  /** Number of consecutive failures to write an AOF base snapshot. */
  long baseFailuresInARow();

  /** Duration of the last save. */
  long lastSaveDurationMillis();

  /** Start time of the current save. */
  long saveStartedMillis();

  /**
   * Keys processed so far by the running RDB save or AOF base snapshot; 0 if neither is running.
   */
  long keysProcessed();

  /** Number of changes since the last save. */
  long changesSinceSave();

  /** Number of keys loaded from the most recently loaded file. */
  long lastLoadKeys();

  /**
   * Number of expired keys found when the dataset was last loaded. Counts both those that were
   * skipped and those that were loaded anyway.
   */
  long lastLoadKeysExpired();

  /** Number of RDB saves since startup. */
  long saves();

  /** Whether the AOF is enabled. */
  boolean isAofEnabled();

  /** Whether an AOF base snapshot is being written. */
  boolean isTakingBase();

  /** Whether an AOF base snapshot is scheduled to start after the running snapshot. */
  boolean isBaseScheduled();

  /** Time taken to write the last AOF base snapshot. */
  long lastBaseDurationMillis();

  /** Start time of the running AOF base snapshot. */
  long baseStartedMillis();

  /** Whether the last AOF base snapshot was written successfully. */
  boolean lastBaseOk();

  /** Number of AOF base snapshots since startup. */
  long bases();

  /** Whether the AOF is accepting writes. */
  boolean lastAofWriteOk();

  /** Whether a start after a crash of the process would find every acknowledged write. */
  boolean isCrashSafe();

  /**
   * The AOF bytes that a restart would read: the newest base snapshot and the segments after it.
   */
  long aofBytes();

  /** The size of the newest AOF base snapshot. */
  long baseBytes();

  /** AOF disk health and lag. */
  DiskStatus disk();
}
