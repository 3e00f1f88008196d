package dev.millrace.engine.net;

/**
 * Measures whether busy-polling shortens the clients' round trips enough to pay for its CPU time. A
 * client that spends most of its time on other work gains little.
 *
 * <p>Each period begins with two short windows, one with polling and one without. The time that
 * they take decides for the rest of the period.
 *
 * <p>Owned by: one event loop.
 */
final class PollingTrial {
  private static final int WINDOW_REQUESTS = 128;
  private static final int PERIOD_REQUESTS = 8192;

  /** Polling about doubles the CPU time of a request, so a smaller gain is not worth it. */
  private static final int GAIN_PERCENT_MIN = 10;

  private int request;
  private long lastRequestAt;
  private long polledNanos;
  private long unpolledNanos;

  /**
   * Records requests from {@code clients} clients, and returns whether to poll after them.
   *
   * @param intervalNanosMax longer intervals count as this, so that one pause cannot decide
   */
  boolean shouldPoll(long now, int clients, long intervalNanosMax) {
    long interval = Math.min((now - lastRequestAt) / clients, intervalNanosMax);
    lastRequestAt = now;
    int current = request;
    request = (current + 1) % PERIOD_REQUESTS;
    if (current == 0) {
      // Earlier periods keep some weight, because a single window is noisy.
      polledNanos -= polledNanos / 4;
      unpolledNanos -= unpolledNanos / 4;
    } else if (current <= WINDOW_REQUESTS) {
      polledNanos += interval;
    } else if (current <= 2 * WINDOW_REQUESTS) {
      unpolledNanos += interval;
    }
    return current < 2 * WINDOW_REQUESTS
        ? current < WINDOW_REQUESTS
        : 100 * polledNanos <= (100 - GAIN_PERCENT_MIN) * unpolledNanos;
  }
}
