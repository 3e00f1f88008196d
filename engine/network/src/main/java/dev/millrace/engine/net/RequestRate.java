package dev.millrace.engine.net;

/**
 * Tracks two moving averages: the interval between requests on an event loop, and the interval
 * between requests of a single client. Their ratio estimates the number of active clients.
 *
 * <p>Owned by: one event loop.
 */
final class RequestRate {
  /**
   * Longer intervals are counted as this value, so that one mostly idle client cannot dominate the
   * averages.
   */
  private static final long NANOS_MAX = 20_000_000;

  /**
   * Busy-polling is used only with up to this many active clients. With more clients, each wake-up
   * handles many requests, so its cost hardly matters. The limit is much lower on two cores, where
   * polling takes CPU time from clients on the same machine.
   */
  private static final int BUSY_POLL_CLIENTS_MAX = NetworkServer.CORES > 2 ? 16 : 3;

  /** Each new sample has a weight of 1 / 2^SMOOTHING. */
  private static final int SMOOTHING = 6;

  private long lastPoll;
  private long arrivalIntervalNanos = NANOS_MAX;
  private long clientIntervalNanos;

  /** Records a socket poll that found requests from {@code clients} clients. */
  void polled(long now, int clients) {
    long each = Math.min(NANOS_MAX, (now - lastPoll) / clients);
    arrivalIntervalNanos += (each - arrivalIntervalNanos) >> SMOOTHING;
    lastPoll = now;
  }

  /** Records the interval between two batches of one client. */
  void request(long intervalNanos) {
    long period = Math.min(NANOS_MAX, intervalNanos);
    clientIntervalNanos += (period - clientIntervalNanos) >> SMOOTHING;
  }

  /**
   * Whether busy-polling is worthwhile: few clients are active, and the next request is likely to
   * arrive within {@code nanos}. Requests arrive about twice as fast once the loop busy-polls. So
   * the measured interval between requests may be up to {@code 2 * nanos}.
   */
  boolean isWorthPolling(long nanos) {
    return arrivalIntervalNanos < 2 * nanos
        && clientIntervalNanos <= BUSY_POLL_CLIENTS_MAX * arrivalIntervalNanos;
  }
}
