package dev.millrace.engine.simulation;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated clock with an event queue. Events run in time order, and events with the same time
 * run in the order they were scheduled. Methods use milliseconds unless their name says
 * nanoseconds.
 *
 * <p>No event is scheduled far ahead, so the queue is a timing wheel with one slot per millisecond.
 */
public final class Timeline {
  private static final int SLOTS = 1 << 17;
  private static final long MILLI = 1_000_000;

  /**
   * A scheduled event. The events in one slot of the timing wheel form a circular list, sorted by
   * time. The slot points to the last event.
   */
  private static final class Event {
    final long atNanos;
    final Runnable work;
    Event next = this;

    Event(long atNanos, Runnable work) {
      this.atNanos = atNanos;
      this.work = work;
    }
  }

  private final @Nullable Event[] last = new Event[SLOTS];
  private long nowNanos;

  /** Milliseconds since the start of the simulation. */
  public long now() {
    return nowNanos / MILLI;
  }

  /** Nanoseconds since the start of the simulation. */
  public long nanos() {
    return nowNanos;
  }

  /** Schedules work after a delay. Events with the same time run in FIFO order. */
  public void after(long millis, Runnable work) {
    afterNanos(Math.multiplyExact(millis, MILLI), work);
  }

  /** Schedules work after a delay. Events with the same time run in FIFO order. */
  public void afterNanos(long nanos, Runnable work) {
    Event added = new Event(nowNanos + nanos, work);
    long millisecond = added.atNanos / MILLI;
    if (nanos < 0 || millisecond - now() >= SLOTS) {
      throw new IllegalArgumentException("Not within reach: " + nanos + " ns");
    }
    int slot = slot(millisecond);
    Event before = last[slot];
    if (before == null) {
      last[slot] = added;
      return;
    }
    if (before.atNanos <= added.atNanos) {
      last[slot] = added;
    } else {
      while (before.next.atNanos <= added.atNanos) {
        before = before.next;
      }
    }
    added.next = before.next;
    before.next = added;
  }

  /** Advances time, running the events that become due. */
  public void advance(long millis) {
    advanceUntil(() -> false, millis);
  }

  /** Advances time, running the events that become due. */
  public void advanceNanos(long nanos) {
    runUntil(() -> false, nowNanos + nanos);
  }

  /**
   * Advances time until the condition holds or {@code millis} have elapsed. Returns whether the
   * condition holds.
   */
  public boolean advanceUntil(BooleanSupplier condition, long millis) {
    return runUntil(condition, nowNanos + Math.multiplyExact(millis, MILLI));
  }

  private boolean runUntil(BooleanSupplier condition, long endNanos) {
    while (!condition.getAsBoolean()) {
      Event next = takeFirstDueBy(endNanos);
      if (next == null) {
        nowNanos = endNanos;
        return false;
      }
      nowNanos = next.atNanos;
      next.work.run();
    }
    return true;
  }

  private @Nullable Event takeFirstDueBy(long endNanos) {
    for (long millisecond = now(); millisecond * MILLI <= endNanos; millisecond++) {
      int slot = slot(millisecond);
      Event end = last[slot];
      if (end != null && end.next.atNanos <= endNanos) {
        Event first = end.next;
        end.next = first.next;
        last[slot] = first == end ? null : end;
        return first;
      }
    }
    return null;
  }

  private static int slot(long millisecond) {
    return (int) millisecond & (SLOTS - 1);
  }
}
