package dev.millrace.backlog;

import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;

/**
 * Tracks the threads that wait for an event, so that the event's publisher can wake them.
 *
 * <p>A waiter registers, checks once more for an event, and parks. A publisher stores its event,
 * and then reads the number of waiters. Both threads have a memory fence between their write and
 * their read. So either the waiter sees the event or the publisher sees the waiter, and no wake-up
 * is lost.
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
    // Increment the count before taking a slot, and decrement it only after freeing the slot.
    // Otherwise wakeAll() could read 0 while a thread is registered.
    count.getAndIncrement();
    for (int slot = 0; slot < SLOTS; slot++) {
      if (slots.get(slot) == null && slots.compareAndSet(slot, null, self)) {
        // An atomic write is ordered only before volatile reads, and a ring's reads are weaker.
        VarHandle.fullFence();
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
    // Make the caller's event visible before reading the waiter count. Without the fence, the read
    // could happen first, and a wake-up could be lost.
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
