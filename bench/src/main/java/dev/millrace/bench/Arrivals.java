package dev.millrace.bench;

import dev.millrace.backlog.Doorbell;
import dev.millrace.backlog.Environment;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Counts consumed items and lets the producer wait for them. All thread handoff benchmarks signal
 * completion through this class, so they differ only in how items reach the consumer.
 *
 * <p>Threads: one consumer calls {@link #set}, and one producer calls {@link #await}.
 */
final class Arrivals {
  private final AtomicLong arrived = new AtomicLong();
  private final Doorbell doorbell = new Doorbell(Environment.SYSTEM);
  private final BooleanSupplier reached = this::isReached;
  private long expected;

  /** Sets the total number of items consumed so far, and wakes the producer. */
  void set(long number) {
    arrived.set(number);
    doorbell.ring();
  }

  /** Adds to the consumed count. */
  void add(long count) {
    set(arrived.get() + count);
  }

  /** Waits until the consumed count reaches {@code number}. */
  long await(long number) {
    expected = number;
    doorbell.await(reached, System.nanoTime() + Long.MAX_VALUE);
    return arrived.get();
  }

  private boolean isReached() {
    return arrived.get() >= expected;
  }
}
