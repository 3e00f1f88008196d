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
 * <p>A wake-up costs the producer and the consumer a system call each, which takes longer than a
 * short command. If no client is waiting, the consumer may therefore nap: it sleeps for a fixed
 * time and polls again before asking to be woken. Under load, napping saves wake-ups and gives
 * larger batches.
 *
 * <p>Owned by: the consumer; {@link #napNanos} and {@link #hurry} are thread-safe.
 */
public final class Pace implements SequenceBarrier {
  private final Environment environment;
  private final SequenceBarrier barrier;
  private final AdaptiveWaitStrategy waiting;
  private final BooleanSupplier endOfWait = this::isWaitOver;
  private @Nullable LongSupplier idleNanos;
  private long wanted;

  /**
   * Whether the consumer should try a timed sleep before it asks to be woken. True if the last
   * event arrived within {@code napNanos}. When events are rarer, the sleep would end with nothing
   * to do and only cost an extra wake-up.
   */
  private boolean isNapWorthwhile = true;

  private volatile long napNanos;
  private volatile @Nullable Thread consumer;

  Pace(Environment environment, SequenceBarrier barrier, AdaptiveWaitStrategy waiting) {
    this.environment = environment;
    this.barrier = barrier;
    this.waiting = waiting;
  }

  /**
   * Sets the idle time after which {@link EventHandler#onTimeout} is called. By default the
   * consumer sleeps until the next event. Call before the ring starts.
   *
   * @param nanos called on the consumer's thread before each sleep
   */
  public void timeOutAfter(LongSupplier nanos) {
    idleNanos = nanos;
  }

  /**
   * Sets how long an idle consumer sleeps before it asks the producer for a wake-up. The default,
   * 0, disables this sleep. Events are delayed by at most this time. Thread-safe.
   */
  public void napNanos(long nanos) {
    Check.that(nanos >= 0, "cannot nap %d nanoseconds", nanos);
    napNanos = nanos;
  }

  /** Returns how long an idle consumer sleeps before it asks for a wake-up. Thread-safe. */
  public long napNanos() {
    return napNanos;
  }

  /**
   * Ends the consumer's current timed sleep, or skips the next one. Call when a client is waiting
   * for the latest event. Thread-safe; costs a system call only if the consumer is parked.
   */
  public void hurry() {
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
        waiting.await(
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
