package dev.millrace.backlog;

import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;

/**
 * The threads that are parked, or about to park, until an event is published.
 *
 * <p>A waiter registers, rechecks its condition and parks. A publisher stores its event, issues a
 * fence and reads the waiter count. The two atomic writes of a registration also act as a fence. So
 * either the waiter sees the event or the publisher sees the waiter, and no wake-up is lost.
 *
 * <p>The publisher deregisters each thread that it wakes, so a parked thread is unparked only once.
 * Thread-safe.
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

  /**
   * Deregisters the calling thread. Does nothing if {@link #wakeAll} has already deregistered it.
   */
  void leave(int slot) {
    if (slots.compareAndSet(slot, Thread.currentThread(), null)) {
      count.getAndDecrement();
    }
  }

  /**
   * Wakes all registered threads, which will see the caller's earlier stores.
   *
   * @return the number of threads woken
   */
  int wakeAll() {
    // Without the fence, the caller's release store could be reordered after the read below.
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
