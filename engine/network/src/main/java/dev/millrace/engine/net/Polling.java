package dev.millrace.engine.net;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether an event loop busy-polls after a request, instead of sleeping. It polls first for
 * the executor's reply, and then for the client's next request. If the executor runs on another
 * core, it busy-polls too. This helps when a few clients send requests back to back, because waking
 * threads is then most of the latency.
 *
 * <p>Polling wastes CPU time if nothing arrives. It also adds latency if other threads need the
 * core: a polling thread yields to them, and gets the core back later than a woken thread would. So
 * after an unsuccessful attempt, polling is suspended for {@value #BACKOFF_FACTOR} times the time
 * lost.
 *
 * <p>Owned by: one event loop.
 */
final class Polling {
  private static final int BACKOFF_FACTOR = 32;

  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(6);

  private enum State {
    OFF,
    FOR_REPLY,
    FOR_REQUEST,
    /**
     * Busy-polling timed out before the executor replied. Polling itself may have delayed the
     * reply, because a polling executor yields its CPU core to other threads. So the remaining wait
     * for the reply also counts toward the {@link Backoff} that suspends polling.
     */
    REPLY_LATE
  }

  private final Backoff backoff;
  private State state = State.OFF;
  private long since;
  private long until;

  Polling(long now) {
    backoff = new Backoff(BACKOFF_FACTOR, LOSS_NANOS_MAX, now);
  }

  /**
   * Called when a request arrives. Starts busy-polling until the deadline, unless polling is
   * suspended. Returns whether it started.
   */
  boolean begin(long now, long deadline) {
    replied(now);
    state = backoff.isSuspended(now) ? State.OFF : State.FOR_REPLY;
    since = now;
    until = deadline;
    return state == State.FOR_REPLY;
  }

  boolean isSuspended(long now) {
    return backoff.isSuspended(now);
  }

  /** Called when the executor has sent replies. */
  void replied(long now) {
    if (shouldContinue(now)) {
      state = State.FOR_REQUEST;
    } else if (state == State.REPLY_LATE) {
      recordLoss(now);
      state = State.OFF;
    }
  }

  boolean shouldContinue(long now) {
    if (state == State.OFF || state == State.REPLY_LATE) {
      return false;
    }
    if (now - until < 0) {
      return true;
    }
    recordLoss(now);
    state = state == State.FOR_REPLY ? State.REPLY_LATE : State.OFF;
    return false;
  }

  private void recordLoss(long now) {
    backoff.recordLoss(now - since, now);
    since = now;
  }
}
