package dev.millrace.engine.changes;

import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/**
 * How long a reader pauses so that writers are not slowed: while they need all processors, it takes
 * a small part of them, and what it leaves it reads when the peak is over. Who is so far behind
 * that the log could be gone before is not held up.
 *
 * <p>Owned by: one thread.
 */
final class WritersFirst {
  /** Of all processors, for the reading here and for what its client does with it. */
  private static final int PART = 128;

  /** From how much of the stream per millisecond on it comes in masses: 25 commands or so. */
  private static final long BUSY_BYTES_PER_MILLI = 1024;

  private static final double BUSY_LOAD = 0.8;

  /**
   * Throttling ends only below this load. The pauses themselves lower the load, so with one
   * threshold the reader would run at full speed in every other interval.
   */
  private static final double RELIEVED_LOAD = 0.7;

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final DoubleSupplier load;
  private final int processors;
  private boolean busy;
  private long lookedNanos;
  private long offsetThen;

  /**
   * Nobody writes yet.
   *
   * @param load how much of all processors was used since the last call: 0 to 1
   */
  WritersFirst(DoubleSupplier load, int processors, long nowNanos) {
    this.load = load;
    this.processors = processors;
    this.lookedNanos = nowNanos;
  }

  /**
   * How long to pause after some reading.
   *
   * @param workedNanos how long that took
   * @param offset how far the stream has come
   * @param behindBytes how far the reader is behind
   * @param keptBytes how far it may be before the log is gone
   */
  long pauseNanos(long workedNanos, long nowNanos, long offset, long behindBytes, long keptBytes) {
    if (nowNanos - lookedNanos >= LOOK_NANOS) {
      long millis = TimeUnit.NANOSECONDS.toMillis(nowNanos - lookedNanos);
      double threshold = busy ? RELIEVED_LOAD : BUSY_LOAD;
      busy = offset - offsetThen > BUSY_BYTES_PER_MILLI * millis && load.getAsDouble() > threshold;
      lookedNanos = nowNanos;
      offsetThen = offset;
    }
    return busy && behindBytes < keptBytes / 2
        ? Math.min(PAUSE_NANOS_MAX, workedNanos * PART / processors)
        : 0;
  }
}
