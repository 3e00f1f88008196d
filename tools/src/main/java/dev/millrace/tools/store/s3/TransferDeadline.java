package dev.millrace.tools.store.s3;

import java.time.Duration;

/**
 * The timeout for transferring a large object, adapted to the speed of the link. A fixed timeout
 * would fail every attempt on a slow link. An idle timeout would not work either, because socket
 * buffers and proxies hide progress. Thread-safe.
 */
final class TransferDeadline {
  /**
   * For objects of at least this size, the timeout grows when the network is slow. Smaller objects
   * always use the configured timeout.
   */
  static final int LARGE_BYTES = 256 << 10;

  static final int MULTIPLIER_MAX = 64;
  private static final int STEP = 4;

  private final Duration configured;
  private int multiplier = 1;

  TransferDeadline(Duration configured) {
    this.configured = configured;
  }

  synchronized Duration current() {
    return configured.multipliedBy(multiplier);
  }

  /**
   * Lengthens the timeout after a transfer has timed out. Returns whether a retry will get more
   * time.
   *
   * @param missed the timeout that the transfer exceeded
   */
  synchronized boolean extend(Duration missed) {
    // Do nothing if a parallel transfer that also timed out has already extended the timeout.
    while (current().compareTo(missed) <= 0 && multiplier < MULTIPLIER_MAX) {
      multiplier *= STEP;
    }
    return current().compareTo(missed) > 0;
  }

  /**
   * Resets the timeout to its configured value if this transfer was fast enough. A shorter timeout
   * detects a dead connection sooner.
   */
  synchronized void completed(long bytes, Duration taken) {
    // The heaviest load is four parallel transfers of 8 MiB (128 * LARGE_BYTES in total). Go back
    // to the configured timeout if it is long enough for that load at the speed just measured.
    if (taken.multipliedBy(128L * LARGE_BYTES).dividedBy(bytes).compareTo(configured) < 0) {
      multiplier = 1;
    }
  }
}
