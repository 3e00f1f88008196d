package dev.millrace.aof.transfer;

import dev.millrace.backlog.Environment;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A shared bytes-per-second limit for background work. The work competes with clients for the CPU,
 * the disk or the network. It is therefore split into small steps, each of which delays clients by
 * less than a millisecond.
 *
 * <p>The limiter stores only the time at which the next step may run. Each step advances that time
 * by its size divided by the rate. This is the virtual scheduling form of the generic cell rate
 * algorithm (ITU-T I.371).
 *
 * <p>Owned by: any thread that does such work.
 */
public final class RateLimit {
  /**
   * The most bytes that rate-limited work processes between two pauses. At low rates it processes
   * fewer.
   */
  static final long STEP_BYTES = 64 << 10;

  private static final long STEPS_PER_SECOND_MIN = 16;

  /** Covers the inaccuracy of a sleep, and allows hardly any burst. */
  private static final Duration SLIGHTLY_LATE = Duration.ofMillis(2);

  private static final long SECOND_NANOS = 1_000_000_000;

  // How often a sleeping thread checks whether its work was cancelled. At a low rate, waiting out
  // the whole sleep would tie up the thread for too long.
  private static final long POLL_NANOS = 10_000_000;

  private final LongSupplier bytesPerSecond;
  private final Environment environment;
  private final long lateNanosMax;
  private final AtomicLong dueNanos;

  /** Creates a limiter for work that may as well fall short of its rate on a busy machine. */
  public RateLimit(Environment environment, LongSupplier bytesPerSecond) {
    this(environment, bytesPerSecond, SLIGHTLY_LATE);
  }

  /**
   * Creates a limiter.
   *
   * @param bytesPerSecond the rate, read at each step; 0 means unlimited
   * @param lateMax how much of a late wake-up is made up by shorter waits, and so the longest burst
   */
  public RateLimit(Environment environment, LongSupplier bytesPerSecond, Duration lateMax) {
    this.lateNanosMax = lateMax.toNanos();
    this.bytesPerSecond = bytesPerSecond;
    this.environment = environment;
    this.dueNanos = new AtomicLong(environment.nanoTime());
  }

  /** Returns how many of the remaining bytes to process next. The argument must be positive. */
  public long step(long bytes) {
    long rate = bytesPerSecond.getAsLong();
    return rate == 0
        ? bytes
        : Math.min(bytes, Math.clamp(rate / STEPS_PER_SECOND_MIN, 1, STEP_BYTES));
  }

  /**
   * Counts {@code bytes} against the limit, then sleeps until more work is allowed.
   *
   * @param cancelled returns true if the work was cancelled, which ends the sleep early
   */
  public void throttle(long bytes, BooleanSupplier cancelled) {
    sleep(environment, charge(bytes), cancelled);
  }

  /** The number of bytes allowed in {@code nanos}; 0 if there is no limit. */
  public long bytesIn(long nanos) {
    return (long) ((double) bytesPerSecond.getAsLong() * nanos / SECOND_NANOS);
  }

  /** Sleeps for {@code nanos}, if positive, or until {@code cancelled} returns true. */
  public static void sleep(Environment environment, long nanos, BooleanSupplier cancelled) {
    long end = environment.nanoTime() + nanos;
    long left = nanos;
    while (left > 0 && !cancelled.getAsBoolean()) {
      environment.parkNanos(Math.min(left, POLL_NANOS));
      left = end - environment.nanoTime();
    }
  }

  /**
   * Counts {@code bytes} against the limit and returns the nanoseconds to wait; 0 or less means no
   * wait.
   */
  public long charge(long bytes) {
    long rate = bytesPerSecond.getAsLong();
    if (rate == 0) {
      return 0;
    }
    long now = environment.nanoTime();
    // Let one step delay the next by at most one second. Under a very low limit, dueNanos could
    // otherwise move far into the future, and all threads would keep waiting even after the limit
    // was raised.
    long cost = Math.min(SECOND_NANOS, Math.round((double) bytes * SECOND_NANOS / rate));
    long due = dueNanos.updateAndGet(before -> Math.max(before - now, -lateNanosMax) + now + cost);
    return due - now;
  }
}
