package dev.millrace.engine.consensus.marks;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The clock used for key expiry. It is the earlier of the local wall clock and an estimate of the
 * last leader's clock. The estimate is a sample of the leader's clock plus the monotonic time
 * since. Samples arrive with a delay, so any error makes keys expire late.
 *
 * <p>Owned by: executor thread.
 */
final class GroupClock {
  /**
   * Makes the estimated leader clock run 100 ppm fast (quartz tolerance), so that small lags do not
   * accumulate.
   */
  private static final long GAIN_DIVISOR = 10_000;

  /** How long a clock sample is preferred over newer samples that arrived with a longer delay. */
  private static final long SAMPLE_LIFE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long NO_SAMPLE = -1;

  private final LongSupplier nanos;
  private long sampleMillis = NO_SAMPLE;
  private long sampleNanos;

  GroupClock(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Returns how far the expiry clock is behind the given wall clock time. */
  long lagMillis(long wallMillis) {
    return sampleMillis == NO_SAMPLE ? 0 : Math.max(0, wallMillis - estimate());
  }

  private long estimate() {
    long elapsed = nanos.getAsLong() - sampleNanos;
    return sampleMillis + TimeUnit.NANOSECONDS.toMillis(elapsed + elapsed / GAIN_DIVISOR);
  }

  /** Takes the first sample of a leader's clock. */
  void set(long leaderMillis) {
    sampleMillis = leaderMillis;
    sampleNanos = nanos.getAsLong();
  }

  /** Takes a further sample of the same leader's clock. */
  void refine(long leaderMillis) {
    if (sampleMillis == NO_SAMPLE
        || leaderMillis >= estimate()
        || nanos.getAsLong() - sampleNanos > SAMPLE_LIFE_NANOS) {
      set(leaderMillis);
    }
  }

  /** Discards the sample of the leader's clock, so that expiry uses the local wall clock again. */
  void release() {
    sampleMillis = NO_SAMPLE;
  }
}
