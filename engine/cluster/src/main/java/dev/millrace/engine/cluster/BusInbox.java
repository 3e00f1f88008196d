package dev.millrace.engine.cluster;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Carries cluster bus events to the executor. During a busy script, events that could change roles,
 * slots or keys are deferred until the script ends. Deferred events keep their order.
 *
 * <p>Each connection has a bounded number of queued events (law L7).
 *
 * <p>Owned by: executor thread; any thread may call {@link #add}.
 */
final class BusInbox {
  private record Event(Runnable handle, BooleanSupplier handleDuringScript) {}

  private final Executor executor;
  private final Queue<Event> arrived = new ConcurrentLinkedQueue<>();
  private final AtomicInteger arrivedCount = new AtomicInteger();
  private final Queue<Event> deferred = new ArrayDeque<>();
  private final AtomicBoolean isScheduled = new AtomicBoolean();

  BusInbox(Executor executor) {
    this.executor = executor;
  }

  /**
   * Queues an event.
   *
   * @param handleDuringScript called instead of {@code handle} while a script is busy. If it
   *     returns false, {@code handle} runs after the script has ended.
   */
  void add(Runnable handle, BooleanSupplier handleDuringScript) {
    arrived.add(new Event(handle, handleDuringScript));
    arrivedCount.incrementAndGet();
    if (!isScheduled.getAndSet(true)) {
      executor.execute(this::drain);
    }
  }

  /** Handles all queued events. */
  void drain() {
    isScheduled.set(false);
    while (!deferred.isEmpty()) {
      deferred.remove().handle.run();
    }
    for (int left = arrivedCount.getAndSet(0); left > 0; left--) {
      arrived.remove().handle.run();
    }
  }

  /** Handles the events that are safe during a script, and defers the rest. */
  void drainDuringScript() {
    for (int left = arrivedCount.getAndSet(0); left > 0; left--) {
      Event event = arrived.remove();
      if (!event.handleDuringScript.getAsBoolean()) {
        deferred.add(event);
      }
    }
  }
}
