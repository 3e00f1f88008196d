package dev.millrace.engine.persistence;

import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.util.function.Consumer;

/**
 * The AOF and RDB operations that a shutdown uses to ensure that a restart recovers the whole
 * dataset.
 *
 * <p>Owned by: executor thread.
 */
public interface StorageAtShutdown {
  /** Whether a restart would load the AOF. False until the first base snapshot is written. */
  boolean isComplete();

  /** Whether there is an RDB file to keep current, or the server started without an AOF. */
  boolean hasDump();

  /** Whether the AOF has failed, so that even what was written to it may be lost. */
  boolean hasLogFailed();

  /** Bytes of writes that exist only in memory, because the disk is full or has failed. */
  long unwritableBytes();

  /**
   * Starts a background check of the AOF's files and the dump, and returns true until it has
   * finished.
   */
  boolean isCheckAwaited();

  /**
   * Whether the shutdown must keep waiting for a final base snapshot. Requests that snapshot if the
   * AOF lacks some keys or needs a repair. The wait ends when the snapshot is written or has
   * failed.
   *
   * @param mustLoadInRedis whether to also request a snapshot when stock Redis would need one to
   *     load the AOF
   */
  boolean isBaseAwaited(boolean mustLoadInRedis);

  /** Whether a file needed for a restart is missing or corrupt. */
  boolean needsRepair();

  /**
   * Discards the result of the last AOF file check. Called when a shutdown starts or is cancelled.
   */
  void resetFinalCheck();

  /**
   * Starts saving the RDB file. Call only between executor loop iterations.
   *
   * @param ended called on the executor thread
   * @return false if another snapshot is running: nothing was started
   */
  boolean trySave(Consumer<SnapshotOutcome.Result> ended);
}
