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
  /** False while the AOF lacks its first base. */
  boolean isComplete();

  /** Whether the AOF has failed, so that even what was written to it may be lost. */
  boolean hasLogFailed();

  /** Bytes of writes that exist only in memory, because the disk is full or has failed. */
  long unwritableBytes();

  /** Starts a background check of the AOF's files, and returns true until it has finished. */
  boolean isCheckAwaited();

  /**
   * Requests a base if the AOF lacks keys or needs a repair, and returns true until that base is
   * written or has failed.
   *
   * @param isForStockToo whether to request one also so that a stock server can load the AOF
   */
  boolean isBaseAwaited(boolean isForStockToo);

  /** Whether a file that the next start needs is missing or corrupt. */
  boolean needsRepair();

  /** Discards the previous check when a shutdown starts or is cancelled. */
  void forgetLastCheck();

  /**
   * Starts saving the RDB file. Only between two rounds of the executor.
   *
   * @param ended called on the executor thread
   * @return false if another snapshot is running: nothing was started
   */
  boolean trySave(Consumer<SnapshotOutcome.Result> ended);
}
