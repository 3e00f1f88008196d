package dev.millrace.engine.persistence.pressure;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.Journal;
import dev.millrace.aof.core.FsyncTimes;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.DiskStatus;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.Periodic;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports a slow disk in INFO and in the server log: how long fsyncs take, how far the durable
 * offset lags, and how long writers wait.
 *
 * <p>Owned by: executor thread.
 */
final class DiskWatch implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);

  /** The same threshold that Redis uses for a delayed fsync. */
  private static final long SLOW_FSYNC_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long LONG_STALL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long WARN_INTERVAL_MILLIS = 30_000;
  private static final long RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MARKS = 2048;

  private final Environment environment;
  private final StreamStore store;
  private final DiskPressure pressure;
  private final StreamAge unsynced = new StreamAge(RESOLUTION_NANOS, MARKS);
  private final Alarm slowFsync = new Alarm();
  private final Alarm stall = new Alarm();

  /**
   * Tracks one disk problem, such as a slow fsync. Counts how often the problem begins, and allows
   * one warning every {@value #WARN_INTERVAL_MILLIS} ms.
   */
  private static final class Alarm {
    boolean on;
    long count;
    final Cooldown warning = new Cooldown(WARN_INTERVAL_MILLIS);

    /** Records whether the condition holds now, and returns whether to log a warning. */
    boolean check(boolean condition, long nowMillis) {
      count += condition && !on ? 1 : 0;
      on = condition;
      return condition && warning.restartIfOver(nowMillis);
    }
  }

  DiskWatch(StreamStore store, DiskPressure pressure) {
    this.environment = store.environment();
    this.store = store;
    this.pressure = pressure;
  }

  @Override
  public void tick(long nowMillis) {
    SegmentedLog log = store.aof().current();
    if (log == null) {
      return;
    }
    long lagMillis = durableLagMillis(log);
    long fsyncNanos = log.fsyncs().currentNanos();
    if (slowFsync.check(fsyncNanos >= SLOW_FSYNC_NANOS, nowMillis)) {
      LOG.warn(
          "Asynchronous AOF fsync is taking too long (disk is busy?): {} ms so far, the previous"
              + " one took {} ms. The durable offset lags by {} bytes and {} ms, which a power"
              + " failure would lose.",
          millis(fsyncNanos),
          millis(log.fsyncs().lastNanos()),
          lagBytes(log.durableOffset()),
          lagMillis);
    }
    long stallNanos = currentStallNanos();
    if (!stall.check(stallNanos >= LONG_STALL_NANOS, nowMillis)) {
      return;
    }
    Journal journal = store.aof().journal();
    if (journal != null && journal.isPausedForBase()) {
      LOG.warn(
          "A rewrite needs the last free space of the AOF's volume: writers have been waiting for"
              + " {} ms, while other commands are served. Use a larger volume, or raise"
              + " snapshot-max-rate if it is set.",
          millis(stallNanos));
    } else {
      LOG.warn(
          "The disk is not keeping up: writers have been waiting for {} ms, while other commands"
              + " are served. The last fsync took {} ms, and the durable offset lags by {} bytes"
              + " and {} ms.",
          millis(stallNanos),
          millis(log.fsyncs().lastNanos()),
          lagBytes(log.durableOffset()),
          lagMillis);
    }
  }

  /** Writers only slow down while fsyncs hang, so the time since the disk last moved counts too. */
  private long currentStallNanos() {
    Journal journal = store.aof().journal();
    return Math.max(pressure.currentStallNanos(), journal == null ? 0 : journal.stuckNanos());
  }

  private long durableLagMillis(SegmentedLog log) {
    long now = environment.nanoTime();
    unsynced.appended(store.stream().offset(), now);
    return millis(unsynced.nanosAt(log.durableOffset(), now));
  }

  private long lagBytes(long offset) {
    return Math.max(0, store.stream().offset() - offset);
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  /** The current disk statistics. */
  DiskStatus status() {
    SegmentedLog log = store.aof().current();
    DiskStatus.Stalls stalls =
        new DiskStatus.Stalls(pressure.stalls(), currentStallNanos(), pressure.totalStallNanos());
    if (log == null) {
      return new DiskStatus(0, 0, 0, DiskStatus.Fsyncs.NONE, stalls, 0, false, 0);
    }
    FsyncTimes fsyncs = log.fsyncs();
    return new DiskStatus(
        lagBytes(log.writtenOffset()),
        lagBytes(log.durableOffset()),
        durableLagMillis(log),
        new DiskStatus.Fsyncs(
            fsyncs.isRunning(), fsyncs.currentNanos(), fsyncs.lastNanos(), slowFsync.count),
        stalls,
        log.checks().badFiles(),
        log.checks().needsRepair(),
        log.checks().doubts());
  }

  /** Resets the disk statistics, for CONFIG RESETSTAT. */
  void resetStatistics() {
    slowFsync.count = 0;
    pressure.resetStatistics();
  }
}
