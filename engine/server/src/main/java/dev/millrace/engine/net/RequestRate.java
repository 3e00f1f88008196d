package dev.millrace.engine.net;

/**
 * Tracks two moving averages: the interval between requests on an event loop, and the interval
 * between requests of a single client. Their ratio estimates the number of active clients.
 *
 * <p>Owned by: one event loop.
 */
final class RequestRate {
  /** Caps each sample, so that an idle client does not mask the active ones. */
  private static final long NANOS_MAX = 20_000_000;

  /**
   * The most active clients for which busy-polling pays off. With more, each wake-up finds enough
   * work to amortize its cost. The limit is much lower on two cores, where polling threads compete
   * with local clients.
   */
  private static final int CLIENTS_POLLED_FOR = NetworkServer.CORES > 2 ? 16 : 3;

  /** Each new sample has a weight of 1 / 2^SMOOTHING. */
  private static final int SMOOTHING = 6;

  private long lastPoll;
  private long betweenArrivals = NANOS_MAX;
  private long betweenRequestsOfAClient;

  /** Records a socket poll that found requests from {@code clients} clients. */
  void polled(long now, int clients) {
    long each = Math.min(NANOS_MAX, (now - lastPoll) / clients);
    betweenArrivals += (each - betweenArrivals) >> SMOOTHING;
    lastPoll = now;
  }

  /** Records the interval between two batches of one client. */
  void request(long nanosSinceItsLast) {
    long period = Math.min(NANOS_MAX, nanosSinceItsLast);
    betweenRequestsOfAClient += (period - betweenRequestsOfAClient) >> SMOOTHING;
  }

  /**
   * Whether there are few clients and the next request is likely within {@code nanos}. Assumes that
   * busy-polling roughly halves the interval between requests.
   */
  boolean areFewAndQuick(long nanos) {
    return betweenArrivals < 2 * nanos
        && betweenRequestsOfAClient <= CLIENTS_POLLED_FOR * betweenArrivals;
  }
}
