package dev.millrace.backlog;

import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;

/**
 * The threads that are parked, or about to park, waiting for a publish.
 *
 * <p>A waiter registers, rechecks its condition and parks; a publisher stores, fences and reads the
 * count. Registering is two atomic writes, so at least one side sees the other. The publisher
 * deregisters each thread that it wakes, so there is one unpark per park. Thread-safe.
 */
final class Sleepers {
  /** Maximum number of parked threads. */
  static final int SLOTS = 64;

  private final AtomicReferenceArray<Thread> slots = new AtomicReferenceArray<>(SLOTS);
  private final AtomicInteger count = new AtomicInteger();

  /** Registers the calling thread, which must recheck its condition before parking. */
  int enter() {
    Thread self = Thread.currentThread();
    // Increment before taking a slot and decrement after freeing it, so the count is never too low.
    count.getAndIncrement();
    for (int slot = 0; slot < SLOTS; slot++) {
      if (slots.get(slot) == null && slots.compareAndSet(slot, null, self)) {
        return slot;
      }
    }
    count.getAndDecrement();
    throw new AssertionError("more than " + SLOTS + " threads wait on one ring");
  }

  /** Deregisters the calling thread, unless a publisher already has. */
  void leave(int slot) {
    if (slots.compareAndSet(slot, Thread.currentThread(), null)) {
      count.getAndDecrement();
    }
  }

  /**
   * Wakes all registered threads, ordered after the caller's earlier stores.
   *
   * @return the number of threads woken
   */
  int wakeAll() {
    // A release store could otherwise be reordered after the following read.
    VarHandle.fullFence();
    if (count.get() == 0) {
      return 0;
    }
    int woken = 0;
    for (int slot = 0; slot < SLOTS; slot++) {
      Thread thread = slots.get(slot);
      if (thread != null && slots.compareAndSet(slot, thread, null)) {
        count.getAndDecrement();
        LockSupport.unpark(thread);
        woken++;
      }
    }
    return woken;
  }

  int count() {
    return count.get();
  }
}
