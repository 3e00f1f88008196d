package dev.millrace.engine.admin.info;

/**
 * Supplies the values for INFO PERSISTENCE. Called on the executor thread. A duration is -1 if not
 * available.
 */
public interface PersistenceStatus {
  /** Whether a save is under way, to the RDB file or for replicas. */
  boolean isSaving();

  /** Time of the last complete save, in Unix milliseconds. */
  long lastSaveMillis();

  /** Whether the last save succeeded. */
  boolean lastSaveOk();

  /** Number of consecutive failed saves. */
  long saveFailuresInARow();

  /** Number of consecutive failures to write an AOF base. */
  long baseFailuresInARow();

  /** Duration of the last save. */
  long lastSaveDurationMillis();

  /** Start time of the current save. */
  long saveStartedMillis();

  /** Keys processed by the current save or AOF base write; 0 if none is running. */
  long keysProcessed();

  /** Number of changes since the last save. */
  long changesSinceSave();

  /** Number of keys loaded from the most recently loaded file. */
  long lastLoadKeys();

  /** Number of expired keys skipped during the last load. */
  long lastLoadKeysExpired();

  /** Number of saves since the start. */
  long saves();

  /** Whether the AOF is enabled. */
  boolean isLogOn();

  /** Whether an AOF base is being written. */
  boolean isTakingBase();

  /** Whether an AOF base will be written after the current snapshot. */
  boolean isBaseScheduled();

  /** Time taken to write the last AOF base. */
  long lastBaseDurationMillis();

  /** Start time of the current AOF base write. */
  long baseStartedMillis();

  /** Whether the last AOF base was written successfully. */
  boolean lastBaseOk();

  /** Number of AOF bases since startup. */
  long bases();

  /** Whether the AOF is accepting writes. */
  boolean lastLogWriteOk();

  /** Bytes that a restart would read: base and segments after it. */
  long logBytes();

  /** Bytes of the newest base. */
  long baseBytes();

  /** AOF disk health and lag. */
  DiskStatus disk();
}
