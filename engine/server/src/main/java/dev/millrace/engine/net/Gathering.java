package dev.millrace.engine.net;

import dev.millrace.backlog.SystemCall;
import java.util.concurrent.locks.LockSupport;

/**
 * How long an event loop that found little waits for more, before it wakes the executor.
 *
 * <p>Of many clients that send one request at a time, a loop finds one or two whenever it looks,
 * and to wake a thread for them costs more than to carry them out. Their next requests are under
 * way, though: a loop that waits for a moment hands on several at once. It waits for a small part
 * of the time that a client takes from one request to the next, so that none is slowed down by
 * more, and not at all where nothing is likely to come meanwhile: few clients, or rare requests.
 *
 * <p>Owned by: one event loop.
 */
final class Gathering {
  /** A client is slowed down by at most one part in so many. */
  private static final int PARTS = 8;

  private static final long PAUSE_NANOS_MAX = 100_000;

  /** Longer times count as this: a client that went to lunch says nothing of the others. */
  private static final long NANOS_MAX = 20_000_000;

  /** With more clients than these a thread that is woken finds enough to be worth it. */
  private static final int CLIENTS_POLLED_FOR = 16;

  /** All looks, in the unit of {@link #crowdedLooks}. */
  private static final int ALL_LOOKS = 1 << 16;

  /** Each new figure counts for one part in two to the power of this. */
  private static final int SMOOTHING = 6;

  private static final int PR_SET_TIMERSLACK = 29;
  private static final long SLACK_NANOS = 1000;

  private boolean isExact;
  private long lastLook;
  private long betweenArrivals = NANOS_MAX;
  private long betweenRequestsOfAClient;

  /** The share of the last looks that found more than one client. */
  private int crowdedLooks;

  /**
   * A look at the sockets found requests.
   *
   * @param clients how many sent some since the last look, and have been told of by {@link
   *     #request}
   */
  void looked(long now, int clients) {
    long each = Math.min(NANOS_MAX, (now - lastLook) / clients);
    betweenArrivals += (each - betweenArrivals) >> SMOOTHING;
    crowdedLooks += ((clients > 1 ? ALL_LOOKS : 0) - crowdedLooks) >> SMOOTHING;
    lastLook = now;
  }

  /** A client sent requests, so long after those before. */
  void request(long nanosSinceItsLast) {
    long period = Math.min(NANOS_MAX, nanosSinceItsLast);
    betweenRequestsOfAClient += (period - betweenRequestsOfAClient) >> SMOOTHING;
  }

  /** Whether requests come so seldom that a look at the sockets hardly ever finds two. */
  boolean isQuiet() {
    return crowdedLooks < ALL_LOOKS / 8 && pauseNanos() == 0;
  }

  /**
   * Whether a few clients ask so often that the next request may come within that time, once no
   * thread has to be woken for it: which about halves the time from one to the next.
   */
  boolean areFewAndQuick(long nanos) {
    return betweenArrivals < 2 * nanos
        && betweenRequestsOfAClient <= CLIENTS_POLLED_FOR * betweenArrivals;
  }

  /** For how long to wait now; 0 for not at all. */
  long pauseNanos() {
    long pause = Math.min(PAUSE_NANOS_MAX, betweenRequestsOfAClient / PARTS);
    return pause >= 2 * betweenArrivals ? pause : 0;
  }

  /** Waits; on the event loop's thread. */
  void pause(long nanos) {
    if (!isExact) {
      isExact = true;
      // Linux would let the thread sleep for up to 50 µs more than it asked for.
      SystemCall.returningInt("prctl").call(PR_SET_TIMERSLACK, SLACK_NANOS);
    }
    LockSupport.parkNanos(nanos);
  }
}
