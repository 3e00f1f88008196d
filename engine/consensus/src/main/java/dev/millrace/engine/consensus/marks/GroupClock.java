package dev.millrace.engine.consensus.marks;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time by which keys expire: the wall clock, but never later than the last leader's clock would
 * be now. That clock is extrapolated from a sample with the monotonic clock. A sample is old when
 * it arrives, so the estimate errs towards expiring late.
 *
 * <p>Owned by: executor thread.
 */
final class GroupClock {
  /** The estimate gains 100 ppm, the tolerance of a quartz, so that small lags do not add up. */
  private static final long GAIN_DIVISOR = 10_000;

  /** For this long a sample outranks later ones that were delayed more. */
  private static final long SAMPLE_LIFE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long NO_SAMPLE = -1;

  private final LongSupplier nanos;
  private long sampleMillis = NO_SAMPLE;
  private long sampleNanos;

  GroupClock(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** By how much the group's time is behind this wall clock reading. */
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

  /** Returns to the wall clock. */
  void release() {
    sampleMillis = NO_SAMPLE;
  }
}
