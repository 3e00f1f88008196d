package dev.millrace.backlog;

import dev.millrace.backlog.ThreadCalls.Linked;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets one thread sleep until another has work for it. {@link #ring} costs a fence, plus a system
 * call only if the thread is asleep.
 *
 * <p>Threads: {@link #await} one thread at a time; other methods any thread.
 */
public final class Doorbell {
  private static final VarHandle STATE = ValueLayout.JAVA_INT.varHandle();
  private static final int AWAKE = 0;
  private static final int ASLEEP = 1;
  private static final int CACHE_LINE_BYTES = 64;
  private static final int FUTEX_WAIT_PRIVATE = 128;
  private static final int FUTEX_WAKE_PRIVATE = 129;
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How the thread sleeps. */
  enum Mechanism {
    /**
     * Makes the futex system call directly. Java's {@code LockSupport.park} would add a mutex and
     * another system call, which cost 10 % of a request's time at light load.
     */
    FUTEX,
    PARK
  }

  private final Environment environment;
  private final Mechanism mechanism;
  private final MemorySegment state = Arena.ofAuto().allocate(CACHE_LINE_BYTES, CACHE_LINE_BYTES);
  private final MemorySegment timeout = Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, 2);

  // Shared by all callers, because errno is never read.
  private final MemorySegment errno = SystemCall.newCallState();

  private volatile @Nullable Thread parked;

  /** Uses the cheapest mechanism available on this system. */
  public Doorbell(Environment environment) {
    this(
        environment,
        ThreadCalls.IS_KNOWN && environment.hasKernelThreads() ? Mechanism.FUTEX : Mechanism.PARK);
  }

  Doorbell(Environment environment, Mechanism mechanism) {
    this.environment = environment;
    this.mechanism = mechanism;
  }

  /**
   * Sleeps until {@code ready} is true or the deadline has passed. A thread that makes {@code
   * ready} true must then call {@link #ring}. Allocates nothing.
   *
   * @param deadlineNanos on the {@link System#nanoTime} clock
   */
  public void await(BooleanSupplier ready, long deadlineNanos) {
    while (!ready.getAsBoolean()) {
      long nanos = deadlineNanos - environment.nanoTime();
      if (nanos <= 0) {
        return;
      }
      STATE.setVolatile(state, 0L, ASLEEP);
      // Pairs with the fence in ring(): either the check below sees the work, or the producer sees
      // ASLEEP. The volatile store is not enough, because the check may use weaker reads.
      VarHandle.fullFence();
      if (!ready.getAsBoolean()) {
        sleep(nanos);
      }
      STATE.setVolatile(state, 0L, AWAKE);
    }
  }

  private void sleep(long nanos) {
    if (mechanism == Mechanism.FUTEX) {
      timeout.setAtIndex(ValueLayout.JAVA_LONG, 0, nanos / SECOND_NANOS);
      timeout.setAtIndex(ValueLayout.JAVA_LONG, 1, nanos % SECOND_NANOS);
      futex(FUTEX_WAIT_PRIVATE, ASLEEP, timeout.address());
      return;
    }
    parked = Thread.currentThread();
    if (isAsleep()) {
      environment.parkNanos(nanos);
      // Clear the interrupt flag, which would otherwise end every later sleep at once.
      Thread.interrupted();
    }
  }

  /**
   * Wakes the sleeping thread, if any. The caller's earlier writes are visible to the woken thread.
   */
  public void ring() {
    // Make the caller's work visible before checking whether the thread is asleep. The caller may
    // have published the work with a release store, which the CPU could delay until after the
    // check. The wake-up would then be lost.
    VarHandle.fullFence();
    if (isAsleep() && STATE.compareAndSet(state, 0L, ASLEEP, AWAKE)) {
      if (mechanism == Mechanism.FUTEX) {
        futex(FUTEX_WAKE_PRIVATE, 1, 0);
      } else {
        LockSupport.unpark(parked);
      }
    }
  }

  /** Whether the thread is within {@link #await}, and has not been woken. */
  public boolean isAsleep() {
    return (int) STATE.getVolatile(state, 0L) == ASLEEP;
  }

  private void futex(int operation, int value, long timeoutAddress) {
    Linked.SYSCALL.call(
        errno, ThreadCalls.FUTEX, state.address(), operation, value, timeoutAddress, 0);
  }
}
