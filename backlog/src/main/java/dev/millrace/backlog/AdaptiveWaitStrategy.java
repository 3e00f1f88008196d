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
 * <p>A publisher pays one store-load fence and one volatile read, plus one unpark per parked
 * thread. The fence is required: the ring publishes with a release store, which could otherwise be
 * reordered after the read and cause a lost wake-up.
 *
 * <p>Disruptor event processors call {@link #waitFor}; a consumer with timers calls {@link #await}
 * with a condition and a deadline. An interrupt does not end a wait and is cleared, because it
 * would close the channel at the thread's next file write.
 *
 * <p>At most {@value Sleepers#SLOTS} threads may be parked at a time. Thread-safe.
 */
public final class AdaptiveWaitStrategy implements WaitStrategy {
  /** The deadline value that makes {@link #await} wait indefinitely. */
  public static final long NO_DEADLINE = Long.MAX_VALUE;

  private static final int SPINS = 200;
  private static final int YIELDS = 20;

  /** How often a consumer polls an upstream consumer, because consumers do not signal progress. */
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
   * each park and after each signal. The thread that makes it true must then call {@link
   * #signalAllWhenBlocking}, as publishing to a ring with this strategy does.
   *
   * <p>To poll a ring, use {@code ring.isAvailable(next)}: the cursor of a multi-producer ring runs
   * ahead of the published entries. Does not allocate; store {@code ready} in a field.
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
        // enter() is a full fence: either we see the published entry, or the publisher sees us.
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
