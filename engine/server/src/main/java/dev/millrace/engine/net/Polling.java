package dev.millrace.engine.net;

import java.util.concurrent.TimeUnit;

/**
 * Whether an event loop and the executor stay awake after a request, for its reply and for the next
 * request. Where a few clients ask in quick succession, waking the two threads for each request
 * takes longer than all else, and no less of the processor than to wait awake.
 *
 * <p>It is time lost where nothing comes, and worse where other programs want the processor: who
 * yields to them waits for longer than who is woken. So after a loss there is no polling for
 * {@value #REST_PER_LOSS} times as long.
 *
 * <p>Owned by: one event loop.
 */
final class Polling {
  private static final int REST_PER_LOSS = 32;

  /** So much rest is saved up at most, so that a collection or a slow command is forgiven. */
  private static final long SAVED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** What takes longer than the system gives another program is not the fault of polling. */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);

  private enum State {
    OFF,
    FOR_REPLY,
    FOR_REQUEST,
    /** Over before the reply came: the executor may have yielded, and is still losing time. */
    REPLY_LATE
  }

  private State state = State.OFF;
  private long since;
  private long until;
  private long restUntil;

  Polling(long now) {
    restUntil = now - SAVED_NANOS;
  }

  /** A request has come; returns whether to poll until the deadline. */
  boolean begin(long now, long deadline) {
    replied(now);
    state = now - restUntil >= 0 ? State.FOR_REPLY : State.OFF;
    since = now;
    until = deadline;
    return state == State.FOR_REPLY;
  }

  /** The executor has sent replies. */
  void replied(long now) {
    if (goesOn(now)) {
      state = State.FOR_REQUEST;
    } else if (state == State.REPLY_LATE) {
      lose(now);
      state = State.OFF;
    }
  }

  /** Whether to stay awake still. */
  boolean goesOn(long now) {
    if (state == State.OFF || state == State.REPLY_LATE) {
      return false;
    }
    if (now - until < 0) {
      return true;
    }
    lose(now);
    state = state == State.FOR_REPLY ? State.REPLY_LATE : State.OFF;
    return false;
  }

  private void lose(long now) {
    long restLeft = Math.max(restUntil - now, -SAVED_NANOS);
    restUntil = now + restLeft + REST_PER_LOSS * Math.min(now - since, LOSS_NANOS_MAX);
    since = now;
  }
}
