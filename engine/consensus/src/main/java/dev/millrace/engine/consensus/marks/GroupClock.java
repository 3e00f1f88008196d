package dev.millrace.engine.consensus.marks;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The clock used for key expiry. It shows either the local wall clock or an estimate of the last
 * leader's clock, whichever is earlier.
 *
 * <p>The estimate starts from a time that the leader has sent (a sample), and advances with the
 * local monotonic clock. Samples arrive with a delay, so the estimate is slightly behind. Keys
 * therefore expire late rather than early.
 *
 * <p>Owned by: executor thread.
 */
final class GroupClock {
  /**
   * Makes the estimate of the leader's clock run slightly fast, so that small lags do not
   * accumulate. It gains 1 ms every 10 s, which is the tolerance of a quartz clock (100 ppm).
   */
  private static final long GAIN_DIVISOR = 10_000;

  /**
   * How long a sample of the leader's clock is trusted. During this time, a new sample that would
   * set the estimate back is ignored, because it was probably delayed. Afterwards any new sample is
   * accepted.
   */
  private static final long SAMPLE_TTL_NANOS = TimeUnit.SECONDS.toNanos(3);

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
        || nanos.getAsLong() - sampleNanos > SAMPLE_TTL_NANOS) {
      set(leaderMillis);
    }
  }

  /** Discards the sample of the leader's clock, so that expiry uses the local wall clock again. */
  void release() {
    sampleMillis = NO_SAMPLE;
  }
}
