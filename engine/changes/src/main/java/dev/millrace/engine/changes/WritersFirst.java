package dev.millrace.engine.changes;

import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/**
 * Throttles change stream consumers so that they do not slow down writers. While writes saturate
 * the CPU, consumers get a small CPU share and catch up after the peak. A consumer that lags by
 * half the retention limit is not throttled.
 *
 * <p>Throttling begins when the server receives more than about 1 MB of writes per second and CPU
 * use is above 80 %. It stops below 70 %.
 *
 * <p>Owned by: one thread.
 */
final class WritersFirst {
  /**
   * A throttled change stream gets 1/128 of the total CPU time of all cores. The share is small
   * because the consumers also need CPU time to process what they read.
   */
  private static final int CPU_SHARE_DIVISOR = 128;

  /** The threshold for heavy writes: about 25 commands per millisecond. */
  private static final long BUSY_BYTES_PER_MILLI = 1024;

  private static final double BUSY_LOAD = 0.8;

  /**
   * Throttling ends only below this CPU load. The hysteresis prevents flapping, because throttling
   * itself lowers the load.
   */
  private static final double UNTHROTTLE_LOAD = 0.7;

  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final DoubleSupplier load;
  private final int cores;
  private boolean busy;
  private long sampledNanos;
  private long sampledOffset;

  /**
   * Starts unthrottled.
   *
   * @param load the CPU utilization of all cores since the last call, from 0 to 1
   */
  WritersFirst(DoubleSupplier load, int cores, long nowNanos) {
    this.load = load;
    this.cores = cores;
    this.sampledNanos = nowNanos;
  }

  /**
   * Returns how long to pause after serving a consumer's read.
   *
   * @param workedNanos the duration of the read
   * @param offset the current replication offset
   * @param behindBytes the consumer's lag
   * @param retainedBytes how much of the AOF may be retained for that consumer
   */
  long pauseNanos(
      long workedNanos, long nowNanos, long offset, long behindBytes, long retainedBytes) {
    if (nowNanos - sampledNanos >= SAMPLE_NANOS) {
      long millis = TimeUnit.NANOSECONDS.toMillis(nowNanos - sampledNanos);
      double threshold = busy ? UNTHROTTLE_LOAD : BUSY_LOAD;
      busy =
          offset - sampledOffset > BUSY_BYTES_PER_MILLI * millis && load.getAsDouble() > threshold;
      sampledNanos = nowNanos;
      sampledOffset = offset;
    }
    return busy && behindBytes < retainedBytes / 2
        ? Math.min(PAUSE_NANOS_MAX, workedNanos * CPU_SHARE_DIVISOR / cores)
        : 0;
  }
}
