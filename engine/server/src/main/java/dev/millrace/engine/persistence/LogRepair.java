package dev.millrace.engine.persistence;

import dev.millrace.aof.FileChecks;
import dev.millrace.aof.Scrub;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.pipeline.Periodic;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the AOF's files checked in the background, and repairs the AOF with a new base when a file
 * that a restart needs is missing or corrupt. The dataset in memory is then the only intact copy,
 * so a shutdown checks once more and waits for the repair.
 *
 * <p>Owned by: executor thread.
 */
final class LogRepair implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

  private static final long WARN_EVERY_SECONDS = 5;

  /** The check that one shutdown waits for. */
  private static final class LastCheck {
    long startedNanos;
    // Not reported through the executor, which runs no tasks during a slow script.
    volatile boolean isDone;
    long warnedSeconds;
  }

  private final Environment environment;
  private final DiskLog disk;
  private final BaseRequests bases;
  private final OffExecutor thread;
  private final LongSupplier datasetOffset;
  private final LongSupplier scrubBytesPerSecond;

  private @Nullable Scrub scrub;
  private boolean isScrubbing;
  private String lastFailure = "";

  private boolean isReported;
  private @Nullable LastCheck lastCheck;

  /**
   * Watches whichever AOF {@code disk} has.
   *
   * @param thread does the checks
   * @param datasetOffset where the dataset stands in the stream
   */
  LogRepair(
      DiskLog disk,
      BaseRequests bases,
      OffExecutor thread,
      LongSupplier datasetOffset,
      LongSupplier scrubBytesPerSecond) {
    this.environment = disk.environment();
    this.disk = disk;
    this.bases = bases;
    this.thread = thread;
    this.datasetOffset = datasetOffset;
    this.scrubBytesPerSecond = scrubBytesPerSecond;
  }

  /** Once a second. */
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

  /** Not while the journal is stopped, when the files are being replaced. */
  private @Nullable SegmentedLog runningLog() {
    SegmentedLog log = disk.log();
    return log == null || log.isInMemory() || !disk.isWriting() ? null : log;
  }

  private void scrub(SegmentedLog log) {
    Scrub current = scrub != null && scrub.isOf(log) ? scrub : new Scrub(log);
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
      return; // The thread is busy or has ended; the next tick asks again.
    }
    String cause = failure == null ? "" : String.valueOf(failure.getMessage());
    if (failure != null && !cause.equals(lastFailure)) {
      LOG.warn("Cannot check the files of the AOF: {}", cause);
    }
    lastFailure = cause;
  }

  /**
   * Whether a base would repair the AOF. A delayed replica's dataset may be before the bad file.
   */
  boolean isPossible() {
    SegmentedLog log = runningLog();
    long offset = log == null ? FileChecks.NO_REPAIR : log.checks().repairOffset();
    return offset != FileChecks.NO_REPAIR && offset <= datasetOffset.getAsLong();
  }

  /** Whether a restart would fail because of a missing or corrupt file. */
  boolean isNeeded() {
    SegmentedLog log = disk.log();
    return log != null && log.checks().needsRepair();
  }

  /** The same after one more look at the files. Does I/O, once the executor has ended. */
  boolean isNeededAfterStop() throws IOException {
    // The end of the open segment has got its checksum only now.
    disk.require().checks().checkSegmentsForRestart();
    return isNeeded();
  }

  /** For a shutdown: has the files checked, and returns true until that is done. */
  boolean isCheckAwaited() {
    SegmentedLog log = runningLog();
    if (log == null) {
      return false;
    }
    LastCheck check = lastCheck == null ? beginLastCheck(log) : lastCheck;
    long seconds = TimeUnit.NANOSECONDS.toSeconds(environment.nanoTime() - check.startedNanos);
    if (!check.isDone && seconds >= check.warnedSeconds + WARN_EVERY_SECONDS) {
      check.warnedSeconds = seconds;
      LOG.warn("Waiting for the disk to check the AOF's files before exiting: {} s", seconds);
    }
    return !check.isDone;
  }

  private LastCheck beginLastCheck(SegmentedLog log) {
    LastCheck check = new LastCheck();
    check.startedNanos = environment.nanoTime();
    lastCheck = check;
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

  /** A shutdown has begun or was cancelled: an earlier check does not count for it. */
  void forgetLastCheck() {
    lastCheck = null;
  }
}
