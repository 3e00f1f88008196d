package dev.millrace.engine.following.link;

import dev.millrace.engine.admin.info.InfoWriter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Uptime, downtime and connection attempts of the link to one master.
 *
 * <p>Threads: the link's thread writes, any thread reads.
 */
public final class LinkHistory {
  private enum State {
    NEVER_UP,
    UP,
    LOST,
    UP_AGAIN
  }

  private record Period(State state, long startNanos, long earlierOutagesMillis) {}

  /** Monotonic, because the length of an outage can decide a promotion. */
  private final LongSupplier clockNanos;

  private final AtomicLong attempts = new AtomicLong();
  private final AtomicLong attemptsSinceLoss = new AtomicLong();
  private volatile Period current = new Period(State.NEVER_UP, 0, 0);

  LinkHistory(LongSupplier clockNanos) {
    this.clockNanos = clockNanos;
  }

  void attempted() {
    attempts.incrementAndGet();
    attemptsSinceLoss.incrementAndGet();
  }

  void up() {
    enter(wasLost() ? State.UP_AGAIN : State.UP);
  }

  void lost() {
    attemptsSinceLoss.set(0);
    enter(State.LOST);
  }

  boolean wasLost() {
    State state = current.state;
    return state == State.LOST || state == State.UP_AGAIN;
  }

  /** Whether the link's current outage began after this reading of the monotonic clock. */
  public boolean wasLostAfter(long nanos) {
    Period period = current;
    return period.state == State.LOST && period.startNanos - nanos > 0;
  }

  /** For how long the link has been down; 0 if it is up or never was. */
  public long outageMillis() {
    return outageMillisOf(current);
  }

  /** Writes the link statistics that Redis 8.2 added to INFO. */
  public void write(InfoWriter out) {
    Period period = current;
    out.field("master_current_sync_attempts", attemptsSinceLoss.get());
    out.field("master_total_sync_attempts", attempts.get());
    if (period.state == State.UP || period.state == State.UP_AGAIN) {
      out.field("master_link_up_since_seconds", lengthMillis(period) / 1000);
    }
    out.field("total_disconnect_time_sec", allOutagesMillis(period) / 1000);
  }

  private void enter(State next) {
    Period ended = current;
    current = new Period(next, clockNanos.getAsLong(), allOutagesMillis(ended));
  }

  private long allOutagesMillis(Period last) {
    return last.earlierOutagesMillis + outageMillisOf(last);
  }

  private long outageMillisOf(Period period) {
    return period.state == State.LOST ? lengthMillis(period) : 0;
  }

  private long lengthMillis(Period period) {
    return TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - period.startNanos);
  }
}
