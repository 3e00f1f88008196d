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
   * The time without activity after which the server counts as idle. Long enough to finish a
   * request's follow-up work, and short enough that health checks cause few extra ticks.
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
   * Records executor activity and restores the normal tick rate, because the activity may have set
   * a timer.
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
