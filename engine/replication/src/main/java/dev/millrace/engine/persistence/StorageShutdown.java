package dev.millrace.engine.persistence;

import dev.millrace.aof.append.JournalState;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.persistence.lifecycle.AbandonedMark;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.LogState;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.rewrite.LogRepair;
import dev.millrace.engine.persistence.stream.BackgroundCompression;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Ends the AOF, snapshots and saves of a server. A shutdown first asks whether a restart would
 * recover the whole dataset ({@link StorageAtShutdown}), and may still be cancelled. Then {@link
 * #stop} ends the journal, and {@link #lossAfterStop} reports what the AOF lacks.
 *
 * <p>Owned by: executor thread, unless a method states otherwise.
 */
public final class StorageShutdown implements StorageAtShutdown {
  private final Environment environment;
  private final Core core;
  private final StreamStore store;
  private final AofLifeCycle lifeCycle;
  private final Snapshots snapshots;
  private final SaveRequests saveRequests;
  private final BaseRequests baseRequests;
  private final ForeignDumps dumps;
  private final DumpWatch dumpWatch;
  private final LogRepair repair;
  private final LastBase lastBase;
  private final BackgroundCompression compression;
  private final WriteTimes writeTimes;
  private final BackgroundThread checker;
  private final AbandonedMark abandoned;

  /** Whether the AOF had failed before {@link #stop}. Owned by the thread that stops the server. */
  private boolean failedBeforeStop;

  /** Whether the shutdown has saved the RDB file in place of a failed AOF. */
  private volatile boolean isSavedInstead;

  StorageShutdown(
      Core core,
      StreamStore store,
      AofLifeCycle lifeCycle,
      Snapshots snapshots,
      SaveRequests saveRequests,
      BaseRequests baseRequests,
      ForeignDumps dumps,
      DumpWatch dumpWatch,
      LogRepair repair,
      LastBase lastBase,
      BackgroundCompression compression,
      WriteTimes writeTimes,
      BackgroundThread checker,
      AbandonedMark abandoned) {
    this.environment = core.environment();
    this.core = core;
    this.store = store;
    this.lifeCycle = lifeCycle;
    this.snapshots = snapshots;
    this.saveRequests = saveRequests;
    this.baseRequests = baseRequests;
    this.dumps = dumps;
    this.dumpWatch = dumpWatch;
    this.repair = repair;
    this.lastBase = lastBase;
    this.compression = compression;
    this.writeTimes = writeTimes;
    this.checker = checker;
    this.abandoned = abandoned;
  }

  /** Records that DEBUG POPULATE created keys that are not in the replication stream. */
  public void populated() {
    lastBase.populated();
  }

  @Override
  public boolean isComplete() {
    return lifeCycle.isReadAtStart();
  }

  private boolean awaitsRenewal() {
    return baseRequests.has(BaseRequests.Cause.PROMOTION);
  }

  @Override
  public boolean hasDump() {
    return dumps.hasDump();
  }

  @Override
  public boolean hasLogFailed() {
    return lifeCycle.writeError() == JournalState.FAILED;
  }

  @Override
  public long unwritableBytes() {
    return lifeCycle.unwritableBytes();
  }

  @Override
  public boolean isBaseAwaited(boolean mustLoadInRedis) {
    return (awaitsRenewal() && !lifeCycle.hasFailed()) || lastBase.isAwaited(mustLoadInRedis);
  }

  @Override
  public boolean isCheckAwaited() {
    boolean isAofAwaited = repair.isCheckAwaited();
    return dumpWatch.isCheckAwaited(environment.monotonicMillis()) || isAofAwaited;
  }

  @Override
  public boolean needsRepair() {
    return repair.isNeeded();
  }

  @Override
  public void resetFinalCheck() {
    repair.resetFinalCheck();
    dumpWatch.resetFinalCheck();
    lastBase.reset();
  }

  @Override
  public boolean trySave(Consumer<SnapshotOutcome.Result> ended) {
    if (snapshots.isRunning()) {
      return false;
    }
    saveRequests
        .saves()
        .startInForeground(
            core.dataset().call.changesTotal(),
            core.clock().getAsLong(),
            result -> {
              isSavedInstead = result == SnapshotOutcome.Result.DONE && hasLogFailed();
              ended.accept(result);
            });
    core.requests().wake();
    return true;
  }

  /**
   * Cancels the running snapshot, waits for any AOF replacement, and stops the journal at the end
   * of the stream. Any thread except the executor, which must still be running.
   */
  public void stop() throws InterruptedException {
    // Record whether the AOF had already failed before this call. Checking later would not work: on
    // a full disk, the steps below mark the AOF as failed even if no data was lost.
    failedBeforeStop = hasLogFailed();
    ExecutorCalls executor = new ExecutorCalls(core.requests());
    executor.run(baseRequests::close);
    executor.run(saveRequests::close);
    executor.run(snapshots::cancel);
    executor.run(dumpWatch::tick);
    compression.close();
    while (executor.call(() -> lifeCycle.state().isChanging())) {
      if (store.aof().state().isWaiting()) {
        // Do not wait for disk space during shutdown.
        store.aof().abortSpaceWait();
      }
      environment.sleep(TimeUnit.MILLISECONDS.toNanos(1));
    }
    executor.run(writeTimes::end);
    executor.run(lifeCycle::stopJournal);
    store.awaitDrained(executor::submit);
    core.shutdown().step();
    // After the AOF, so that a slow disk has had that time too, and a hung file delays no write.
    writeTimes.awaitWritten();
    checker.close();
    if (abandoned.isWanted() || (isSavedInstead && failedBeforeStop)) {
      AbandonedMark.trySet(core.config().persistence.logDirectory());
    }
  }

  /**
   * Reports any AOF data loss. Call on the thread that ran {@link #stop}, after the executor has
   * stopped.
   */
  public AofLoss lossAfterStop() throws IOException {
    boolean ranUntilStop =
        lifeCycle.state().hasJournal()
            || (lifeCycle.state() == LogState.FAILED && !failedBeforeStop);
    if (lifeCycle.isForRestart() && ranUntilStop && repair.isNeededAfterStop()) {
      return AofLoss.MISSING_FILE;
    }
    if (failedBeforeStop) {
      return AofLoss.FAILED;
    }
    if (!lifeCycle.isFullyPersisted()) {
      return AofLoss.UNWRITTEN_END;
    }
    return lifeCycle.isAppendonlyOn() && awaitsRenewal()
        ? AofLoss.NO_BASE_OF_PROMOTION
        : AofLoss.NONE;
  }
}
