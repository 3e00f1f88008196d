package dev.millrace.backlog;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.Sequence;
import com.lmax.disruptor.SequenceBarrier;
import com.lmax.disruptor.WaitStrategy;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A wait strategy that adapts to the core count. With more than two cores a waiter briefly spins,
 * then yields, then parks. With two or fewer it parks immediately, because the publisher needs the
 * CPU.
 *
 * <p>After publishing an entry, the publisher issues one store-load fence, does one volatile read
 * of the waiter count, and unparks each parked thread. The fence is required because the ring
 * publishes with only a release store. Without the fence, the count could be read before the entry
 * is visible, and a wake-up could be lost.
 *
 * <p>Disruptor event processors call {@link #waitFor}. A consumer with timers calls {@link #await}
 * with a condition and a deadline. An interrupt does not end a wait. The wait clears the interrupt
 * flag, because Java closes a file channel when an interrupted thread writes to it.
 *
 * <p>At most {@value Sleepers#SLOTS} threads may be parked at a time. Thread-safe.
 */
public final class AdaptiveWaitStrategy implements WaitStrategy {
  /** The deadline value that makes {@link #await} wait indefinitely. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  private static final int SPINS = 200;
  private static final int YIELDS = 20;

  /**
   * The polling interval of a consumer that must stay behind another consumer. It has to poll,
   * because only publishers wake waiting threads.
   */
  private static final long DEPENDENT_PARK_NANOS = 20_000;

  private final Environment environment;
  private final Sleepers sleepers = new Sleepers();

  private final int spins;
  private final int yields;

  /** Creates a strategy that spins only if the machine has more than two cores. */
  public AdaptiveWaitStrategy(Environment environment) {
    this(environment, environment.cores());
  }

  AdaptiveWaitStrategy(Environment environment, int processors) {
    this.environment = environment;
    this.spins = processors > 2 ? SPINS : 0;
    this.yields = processors > 2 ? YIELDS : 0;
  }

  @Override
  public long waitFor(
      long sequence, Sequence cursor, Sequence dependentSequence, SequenceBarrier barrier)
      throws AlertException {
    if (cursor.get() < sequence) {
      awaitCursor(sequence, cursor, barrier);
    }
    long available = dependentSequence.get();
    while (available < sequence) {
      barrier.checkAlert();
      environment.parkNanos(DEPENDENT_PARK_NANOS);
      Thread.interrupted();
      available = dependentSequence.get();
    }
    return available;
  }

  /**
   * Waits until {@code ready} returns true or the deadline passes. The condition is checked before
   * each park and after each signal. A thread that makes the condition true must then call {@link
   * #signalAllWhenBlocking}. A ring that uses this strategy makes that call on every publish.
   *
   * <p>To wait for a ring entry, use {@code ring.isAvailable(next)} as the condition. Do not use
   * the ring's cursor, which runs ahead of the published entries if there are several producers.
   *
   * <p>This method does not allocate. Keep {@code ready} in a field, so that the caller does not
   * allocate either.
   *
   * @param deadlineNanos a {@link System#nanoTime} value, or {@link #NO_DEADLINE}
   * @return whether {@code ready} returned true
   */
  public boolean await(BooleanSupplier ready, long deadlineNanos) {
    for (int i = 0; i < spins + yields; i++) {
      if (ready.getAsBoolean()) {
        return true;
      }
      pause(i);
    }
    while (true) {
      int slot = sleepers.enter();
      try {
        // Check again after registering, so that no wake-up is lost. enter() is a full fence:
        // either this thread sees the published entry, or the publisher sees this thread and wakes
        // it.
        if (ready.getAsBoolean()) {
          return true;
        }
        if (!park(deadlineNanos)) {
          return false;
        }
      } finally {
        sleepers.leave(slot);
      }
    }
  }

  @Override
  public void signalAllWhenBlocking() {
    sleepers.wakeAll();
  }

  /** Returns the number of threads that are parked or about to park. */
  public int sleepers() {
    return sleepers.count();
  }

  private void awaitCursor(long sequence, Sequence cursor, SequenceBarrier barrier)
      throws AlertException {
    for (int i = 0; i < spins + yields; i++) {
      barrier.checkAlert();
      if (cursor.get() >= sequence) {
        return;
      }
      pause(i);
    }
    while (true) {
      int slot = sleepers.enter();
      try {
        barrier.checkAlert();
        if (cursor.get() >= sequence) {
          return;
        }
        park(NO_DEADLINE);
      } finally {
        sleepers.leave(slot);
      }
    }
  }

  private void pause(int round) {
    if (round < spins) {
      Thread.onSpinWait();
    } else {
      environment.yieldCore();
    }
  }

  /** Parks until woken or until the deadline. Returns false if the deadline had already passed. */
  private boolean park(long deadlineNanos) {
    if (deadlineNanos == NO_DEADLINE) {
      LockSupport.park(this);
    } else {
      long nanos = deadlineNanos - environment.nanoTime();
      if (nanos <= 0) {
        return false;
      }
      environment.parkNanos(nanos);
    }
    Thread.interrupted();
    return true;
  }
}
