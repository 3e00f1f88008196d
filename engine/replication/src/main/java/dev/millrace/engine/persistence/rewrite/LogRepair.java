package dev.millrace.engine.persistence.rewrite;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.check.Scrub;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.Periodic;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the AOF's files in the background. If a file needed for a restart is missing or corrupt,
 * repairs the AOF by writing a new base snapshot. Until then the only intact copy of the data is in
 * memory, so a shutdown runs a final check and waits for the repair.
 *
 * <p>Owned by: executor thread.
 */
public final class LogRepair implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

  private static final long WARN_EVERY_SECONDS = 5;

  /** The state of the final AOF file check, which a shutdown waits for. */
  private static final class FinalCheck {
    long startedNanos;
    // The background thread sets this flag as soon as the check ends. Relying on the completion
    // callback would not work, because the executor runs no callbacks during a slow script.
    volatile boolean isDone;
    long warnedSeconds;
  }

  private final Environment environment;
  private final CurrentAof aof;
  private final BaseRequests bases;
  private final OffExecutor thread;
  private final LongSupplier datasetOffset;
  private final LongSupplier scrubBytesPerSecond;

  private @Nullable Scrub scrub;
  private boolean isScrubbing;
  private String lastFailure = "";

  private boolean isReported;
  private @Nullable FinalCheck finalCheck;

  /**
   * Monitors the current AOF of {@code aof}.
   *
   * @param thread runs the checks
   * @param datasetOffset the dataset's replication offset
   */
  public LogRepair(
      CurrentAof aof,
      BaseRequests bases,
      OffExecutor thread,
      LongSupplier datasetOffset,
      LongSupplier scrubBytesPerSecond) {
    this.environment = aof.environment();
    this.aof = aof;
    this.bases = bases;
    this.thread = thread;
    this.datasetOffset = datasetOffset;
    this.scrubBytesPerSecond = scrubBytesPerSecond;
  }

  /** Continues the file checks, and requests a repair if needed. Called once a second. */
  @Override
  public void tick(long nowMillis) {
    SegmentedLog log = runningLog();
    if (log == null) {
      return;
    }
    if (!isScrubbing) {
      scrub(log);
    }
    boolean isNeeded = log.checks().needsRepair();
    if (isReported && !isNeeded) {
      LOG.warn("The AOF is repaired: a restart loads it from the new base.");
    }
    isReported = isNeeded;
    if (isPossible() && !bases.isBasePending() && bases.mayAddAutomatic()) {
      bases.add(BaseRequests.Cause.REPAIR);
    }
  }

  /**
   * Returns the on-disk AOF. Returns null while the journal is stopped, because the AOF's files are
   * then being replaced.
   */
  private @Nullable SegmentedLog runningLog() {
    SegmentedLog log = aof.current();
    return log == null || log.isInMemory() || !aof.isWriting() ? null : log;
  }

  private void scrub(SegmentedLog log) {
    Scrub current =
        scrub != null && scrub.belongsTo(log.checks()) ? scrub : new Scrub(log.checks());
    long bytes = scrubBytesPerSecond.getAsLong();
    scrub = current;
    isScrubbing = true;
    thread.run(
        () -> {
          current.step(bytes);
          return current;
        },
        (_, failure) -> {
          isScrubbing = false;
          report(failure);
        });
  }

  private void report(@Nullable Exception failure) {
    if (failure instanceof RejectedExecutionException) {
      return; // The file-checking thread is busy or stopped. Retry at the next tick.
    }
    String cause = failure == null ? "" : String.valueOf(failure.getMessage());
    if (failure != null && !cause.equals(lastFailure)) {
      LOG.warn("Cannot check the files of the AOF: {}", cause);
    }
    lastFailure = cause;
  }

  /**
   * Whether a base snapshot taken now would repair the AOF. The snapshot must include the writes of
   * the missing or corrupt file. So a delayed replica returns false until it has applied those
   * writes.
   */
  public boolean isPossible() {
    SegmentedLog log = runningLog();
    long offset = log == null ? FileChecks.NO_REPAIR : log.checks().repairOffset();
    return offset != FileChecks.NO_REPAIR && offset <= datasetOffset.getAsLong();
  }

  /** Whether a restart would fail because of a missing or corrupt file. */
  public boolean isNeeded() {
    SegmentedLog log = aof.current();
    return log != null && log.checks().needsRepair();
  }

  /**
   * Rechecks the segments and returns {@link #isNeeded}. Does I/O; call after the executor stops.
   */
  public boolean isNeededAfterStop() throws IOException {
    // The shutdown has already checked the segments, but the newest bytes had no checksum yet. That
    // checksum was written when the server stopped, so check again.
    aof.require().checks().checkSegmentsForRestart();
    return isNeeded();
  }

  /**
   * Whether the shutdown must keep waiting for the final check of the AOF's files. The first call
   * starts that check.
   */
  public boolean isCheckAwaited() {
    SegmentedLog log = runningLog();
    if (log == null) {
      return false;
    }
    FinalCheck check = finalCheck == null ? beginFinalCheck(log) : finalCheck;
    long seconds = TimeUnit.NANOSECONDS.toSeconds(environment.nanoTime() - check.startedNanos);
    if (!check.isDone && seconds >= check.warnedSeconds + WARN_EVERY_SECONDS) {
      check.warnedSeconds = seconds;
      LOG.warn("Waiting for the disk to check the AOF's files before exiting: {} s", seconds);
    }
    return !check.isDone;
  }

  private FinalCheck beginFinalCheck(SegmentedLog log) {
    FinalCheck check = new FinalCheck();
    check.startedNanos = environment.nanoTime();
    finalCheck = check;
    thread.run(
        () -> {
          log.checks().checkForRestart();
          check.isDone = true;
          return check;
        },
        (_, failure) -> {
          check.isDone = true;
          report(failure);
        });
    return check;
  }

  /**
   * Discards the result of the final file check, so that the next shutdown checks again. Called
   * when a shutdown starts or is cancelled.
   */
  public void resetFinalCheck() {
    finalCheck = null;
  }
}
