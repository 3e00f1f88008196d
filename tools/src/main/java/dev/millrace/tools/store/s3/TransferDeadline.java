package dev.millrace.tools.store.s3;

import java.time.Duration;

/**
 * The timeout for transferring a large object, adapted to the speed of the link. A fixed timeout
 * would fail every attempt on a slow link. An idle timeout would not work either, because socket
 * buffers and proxies hide progress. Thread-safe.
 */
final class TransferDeadline {
  /**
   * The size from which the adaptive timeout applies. Smaller objects use the configured timeout.
   */
  static final int LARGE_BYTES = 256 << 10;

  static final int STRETCH_MAX = 64;
  private static final int STEP = 4;

  private final Duration configured;
  private int stretch = 1;

  TransferDeadline(Duration configured) {
    this.configured = configured;
  }

  synchronized Duration current() {
    return configured.multipliedBy(stretch);
  }

  /**
   * Lengthens the timeout after a transfer has timed out. Returns whether a retry will get more
   * time.
   *
   * @param missed the timeout that the transfer exceeded
   */
  synchronized boolean extend(Duration missed) {
    // Extend only once when several parallel transfers exceed the same timeout.
    while (current().compareTo(missed) <= 0 && stretch < STRETCH_MAX) {
      stretch *= STEP;
    }
    return current().compareTo(missed) > 0;
  }

  /**
   * Returns to the configured timeout if this transfer was fast enough. With the shorter timeout, a
   * dead connection is noticed sooner.
   */
  synchronized void completed(long bytes, Duration taken) {
    // At this speed, the worst case must fit into the configured timeout. The worst case is four
    // parallel transfers of 32 * LARGE_BYTES (8 MiB) each.
    if (taken.multipliedBy(128L * LARGE_BYTES).dividedBy(bytes).compareTo(configured) < 0) {
      stretch = 1;
    }
  }
}
