package dev.millrace.backlog;

import com.lmax.disruptor.AlertException;
import com.lmax.disruptor.SequenceBarrier;
import com.lmax.disruptor.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Controls how promptly a consumer of the {@link StreamRing} reacts to new events.
 *
 * <p>An idle consumer normally parks until the producer wakes it. That costs each of them a system
 * call, which takes longer than a short command. If no client is waiting for the consumer, it may
 * therefore nap first: it sleeps for a fixed time, and then polls the ring. It waits for a wake-up
 * only if there is still no event. Under load, napping saves wake-ups and gives larger batches.
 *
 * <p>Owned by: the consumer; {@link #napNanos} and {@link #wakeUp} are thread-safe.
 */
public final class Pace implements SequenceBarrier {
  private final Environment environment;
  private final SequenceBarrier barrier;
  private final AdaptiveWaitStrategy waitStrategy;
  private final BooleanSupplier endOfWait = this::isWaitOver;
  private @Nullable LongSupplier idleNanos;
  private long wanted;

  /**
   * True if the consumer's last wait for an event took less than {@code napNanos}. Events are then
   * frequent, so an idle consumer first sleeps for that time and polls again. If events are rare,
   * the poll would find nothing, so the consumer just waits to be woken.
   */
  private boolean isNapWorthwhile = true;

  private volatile long napNanos;
  private volatile @Nullable Thread consumer;

  Pace(Environment environment, SequenceBarrier barrier, AdaptiveWaitStrategy waitStrategy) {
    this.environment = environment;
    this.barrier = barrier;
    this.waitStrategy = waitStrategy;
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
   * handled. Thread-safe; costs a system call only if the consumer is parked.
   */
  public void wakeUp() {
    LockSupport.unpark(consumer);
  }

  @Override
  public long waitFor(long sequence) throws AlertException, InterruptedException, TimeoutException {
    wanted = sequence;
    if (isWaitOver()) {
      return barrier.waitFor(sequence);
    }
    long nanos = napNanos;
    long since = environment.nanoTime();
    if (nanos > 0 && isNapWorthwhile) {
      nap(nanos);
      if (isWaitOver()) {
        return barrier.waitFor(sequence);
      }
    }
    LongSupplier idle = idleNanos;
    boolean isOver =
        waitStrategy.await(
            endOfWait, idle == null ? AdaptiveWaitStrategy.NO_DEADLINE : since + idle.getAsLong());
    isNapWorthwhile = isOver && environment.nanoTime() - since < nanos;
    if (!isOver) {
      throw TimeoutException.INSTANCE;
    }
    return barrier.waitFor(sequence);
  }

  private void nap(long nanos) {
    if (consumer == null) {
      consumer = Thread.currentThread();
    }
    environment.parkNanos(nanos);
    // Clear the interrupt flag, because Java closes a file channel when an interrupted thread
    // writes to it.
    Thread.interrupted();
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
