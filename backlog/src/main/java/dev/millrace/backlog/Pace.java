package dev.millrace.backlog;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.SequenceBarrier;
import com.lmax.disruptor.TimeoutException;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Controls how promptly a consumer of the {@link StreamRing} reacts to new events.
 *
 * <p>An idle consumer normally sleeps until the producer wakes it. That costs each of them a system
 * call, which takes longer than a short command. If no client is waiting for the consumer, it may
 * therefore nap first: it sleeps for a fixed time, and then polls the ring. It waits for a wake-up
 * only if there is still no event. Under load, napping saves wake-ups and gives larger batches.
 *
 * <p>Owned by: the consumer; {@link #napNanos}, {@link #wakeUp} and {@link #isAsleep} are
 * thread-safe.
 */
public final class Pace implements SequenceBarrier {
  private static final long NO_TIMEOUT_NANOS = TimeUnit.DAYS.toNanos(365);

  /** How long the consumer polls before it sleeps. A wake-up takes about this long. */
  private static final long SPIN_NANOS = 10_000;

  private final Environment environment;
  private final boolean hasSpareCore;
  private final SequenceBarrier barrier;
  private final Doorbell doorbell;
  private final BooleanSupplier endOfWait = this::isWaitOver;
  private final BooleanSupplier endOfNap = this::isWoken;
  private LongSupplier idleNanos = () -> NO_TIMEOUT_NANOS;
  private long wanted;

  /**
   * True if the consumer's last wait for an event took less than {@code napNanos}. Events are then
   * frequent, so an idle consumer first sleeps for that time and polls again. If events are rare,
   * the poll would find nothing, so the consumer just waits to be woken.
   */
  private boolean isNapWorthwhile = true;

  private volatile long napNanos;
  private volatile boolean isNapping;
  private volatile boolean isWoken;
  private volatile boolean sharesCore;

  Pace(Environment environment, SequenceBarrier barrier) {
    this.environment = environment;
    this.hasSpareCore = environment.cores() > 2;
    this.barrier = barrier;
    this.doorbell = new Doorbell(environment);
  }

  /**
   * Makes the consumer call {@link EventHandler#onTimeout} when no event has arrived for a while.
   * By default there is no timeout. Call before the ring starts.
   *
   * @param nanos supplies the timeout; called on the consumer's thread before each wait
   */
  public void timeOutAfter(LongSupplier nanos) {
    idleNanos = nanos;
  }

  /**
   * Sets how long an idle consumer sleeps before it polls the ring again. If that poll finds no
   * event, the consumer waits for the producer to wake it. The sleep delays an event by at most the
   * given time. The default, 0, disables the sleep. Thread-safe.
   */
  public void napNanos(long nanos) {
    Check.that(nanos >= 0, "cannot nap %d nanoseconds", nanos);
    napNanos = nanos;
  }

  /** Returns the sleep time set by {@link #napNanos(long)}. Thread-safe. */
  public long napNanos() {
    return napNanos;
  }

  /**
   * Wakes the consumer early from its timed sleep ({@link #napNanos(long)}). If the consumer is
   * awake, it skips its next sleep. Call when a client is waiting for the latest event to be
   * handled. Thread-safe; costs a system call only if the consumer is asleep.
   */
  public void wakeUp() {
    isWoken = true;
    doorbell.ring();
  }

  /**
   * Like {@link #wakeUp}, but called by the producer before it publishes the event that a client
   * waits for.
   *
   * @param onThisCore whether the consumer runs on the producer's core, where it must not poll
   */
  public void expect(boolean onThisCore) {
    if (sharesCore != onThisCore) {
      sharesCore = onThisCore;
    }
    isWoken = true;
    if (isNapping) {
      doorbell.ring();
    }
  }

  /** Whether the consumer sleeps, and has not been woken. Thread-safe. */
  public boolean isAsleep() {
    return doorbell.isAsleep();
  }

  /** Wakes the consumer for a new event, unless it naps. Producer thread. */
  void published() {
    // The event must be visible first, because the consumer polls once when its nap has ended.
    VarHandle.fullFence();
    if (!isNapping) {
      doorbell.ring();
    }
  }

  @Override
  public long waitFor(long sequence) throws AlertException, InterruptedException, TimeoutException {
    wanted = sequence;
    if (isWaitOver()) {
      return barrier.waitFor(sequence);
    }
    long nanos = napNanos;
    long since = environment.nanoTime();
    // If a client has waited for the last event, one will probably wait for the next.
    boolean wasAwaited = isWoken;
    if (wasAwaited) {
      isWoken = false;
    }
    if (nanos > 0 && isNapWorthwhile && !wasAwaited) {
      isNapping = true;
      doorbell.await(endOfNap, since + nanos);
      isNapping = false;
    }
    if (!isWaitOver()) {
      spin(since);
      doorbell.await(endOfWait, since + idleNanos.getAsLong());
      isNapWorthwhile = isWaitOver() && environment.nanoTime() - since < nanos;
    }
    // Java closes a file channel when an interrupted thread writes to it.
    Thread.interrupted();
    if (!isWaitOver()) {
      throw TimeoutException.INSTANCE;
    }
    return barrier.waitFor(sequence);
  }

  private void spin(long sinceNanos) {
    while (hasSpareCore
        && !sharesCore
        && !isWaitOver()
        && environment.nanoTime() - sinceNanos < SPIN_NANOS) {
      environment.yieldCore();
    }
  }

  private boolean isWoken() {
    return isWoken;
  }

  private boolean isWaitOver() {
    return barrier.getCursor() >= wanted || barrier.isAlerted();
  }

  @Override
  public long getCursor() {
    return barrier.getCursor();
  }

  @Override
  public boolean isAlerted() {
    return barrier.isAlerted();
  }

  @Override
  public void alert() {
    barrier.alert();
    wakeUp();
  }

  @Override
  public void clearAlert() {
    barrier.clearAlert();
  }

  @Override
  public void checkAlert() throws AlertException {
    barrier.checkAlert();
  }
}
