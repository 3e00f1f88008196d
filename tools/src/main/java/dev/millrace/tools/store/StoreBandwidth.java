package dev.millrace.tools.store;

import java.time.Duration;

/**
 * Spaces transfers so that their average rate, over all threads, stays below a limit. Thread-safe.
 */
final class StoreBandwidth {
  /**
   * Transfers up to this size count towards the rate but never wait, so that a lease renewal is not
   * delayed by a snapshot upload.
   */
  private static final int URGENT_BYTES_MAX = 16 << 10;

  private final long bytesPerSecond;
  private double reservedUntilNanos = Double.NEGATIVE_INFINITY;

  StoreBandwidth(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /**
   * Counts a transfer against the limit, and returns how long the calling thread must wait.
   * Bandwidth that goes unused while idle is not saved up for a later burst.
   */
  synchronized Duration reserve(int bytes, long nowNanos) {
    double startNanos = Math.max(reservedUntilNanos, (double) nowNanos);
    reservedUntilNanos = startNanos + bytes * 1e9 / bytesPerSecond;
    return Duration.ofNanos(bytes <= URGENT_BYTES_MAX ? 0 : (long) (startNanos - nowNanos));
  }
}
