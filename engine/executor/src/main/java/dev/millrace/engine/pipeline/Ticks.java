package dev.millrace.engine.pipeline;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Schedules the executor's {@link Periodic} work: ten times a second, or once a second on an idle
 * server with no pending timers.
 *
 * <p>Owned by: executor thread.
 */
public final class Ticks {
  static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  static final long IDLE_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The server counts as idle after this long without activity. The delay gives the periodic jobs
   * time to finish any work that a request left behind. It is short, so that health checks on an
   * idle server cause few extra ticks.
   */
  private static final long IDLE_AFTER_NANOS = 3 * PERIOD_NANOS;

  private final List<Periodic> periodics;
  private final BooleanSupplier hasTimers;
  private long activeNanos;
  private long dueNanos;

  /**
   * Schedules the periodic jobs, which run in list order.
   *
   * @param hasTimers whether something may become due without a request, such as a key's expiry
   */
  public Ticks(List<Periodic> periodics, BooleanSupplier hasTimers) {
    this.periodics = List.copyOf(periodics);
    this.hasTimers = hasTimers;
  }

  /** The first tick is due one period from now. */
  void start(long now) {
    activeNanos = now;
    dueNanos = now + PERIOD_NANOS;
  }

  /**
   * Records that the executor did some work, and returns to ten ticks a second. The work may have
   * set a timer, such as a key's expiry, which must not wait for the slow idle tick.
   */
  void active(long now) {
    activeNanos = now;
    if (dueNanos - now > PERIOD_NANOS) {
      dueNanos = now + PERIOD_NANOS;
    }
  }

  long dueNanos() {
    return dueNanos;
  }

  boolean isDue(long now) {
    return now - dueNanos >= 0;
  }

  void run(long now, LongSupplier clockMillis) {
    for (Periodic periodic : periodics) {
      periodic.tick(clockMillis.getAsLong());
    }
    boolean isIdle = now - activeNanos >= IDLE_AFTER_NANOS && !hasTimers.getAsBoolean();
    dueNanos = now + (isIdle ? IDLE_PERIOD_NANOS : PERIOD_NANOS);
  }
}
