package dev.millrace.backlog;

import com.lmax.disruptor.BatchEventProcessor;
import com.lmax.disruptor.BatchEventProcessorBuilder;
import com.lmax.disruptor.BusySpinWaitStrategy;
import com.lmax.disruptor.EventHandler;
import com.lmax.disruptor.EventPoller;
import com.lmax.disruptor.RingBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delivers published offsets and control events, in order, to the journal (which writes the AOF)
 * and the feeder (which wakes the replicas' senders). The stream bytes stay in the backlog.
 *
 * <p>The executor never blocks here (law L6). While the ring is full, events without an action are
 * coalesced into the newest offset, and control events wait in order in a bounded queue (law L7).
 * {@link #flush} publishes pending events and must be called in every iteration of the executor's
 * loop.
 *
 * <p>Each consumer runs on its own thread and sees every published event. If a consumer throws, the
 * failure is reported and the consumer receives the next event. No bytes are skipped, because each
 * consumer tracks its own backlog position. A control event wakes every sleeping consumer at once
 * (see {@link Pace}).
 *
 * <p>Owned by: executor thread, from the first publish on.
 *
 * @param <C> the actions that control events carry
 */
public final class StreamRing<C> implements AutoCloseable {
  /** Maximum number of control events queued while the ring is full. */
  public static final int WAITING_CONTROLS_MAX = 1024;

  private static final long JOIN_MILLIS_MAX = 10_000;
  private static final long NOTHING = -1;

  private final Environment environment;
  private final RingBuffer<StreamEvent<C>> ring;
  private final ConsumerFailureListener failures;
  private final List<Consumer> consumers = new ArrayList<>();
  private boolean started;

  // Events that wait because the ring is full. The control events are published first. One APPENDED
  // event with the newest offset follows them.
  private final ArrayDeque<StreamEvent<C>> waitingControls = new ArrayDeque<>();
  private long waitingAppended = NOTHING;
  private int waitingAppendedDb;
  private long lastOffset;

  private record Consumer(BatchEventProcessor<?> processor, Thread thread, Pace pace) {}

  /** Receives consumer exceptions. Called on the consumer's thread, and must not throw. */
  @FunctionalInterface
  public interface ConsumerFailureListener {
    /** Reports a failure on the named consumer thread; {@code event} describes the failed event. */
    void onConsumerFailure(String threadName, String event, Throwable failure);
  }

  /**
   * Creates a ring without consumers.
   *
   * @param capacity number of entries, a power of two
   */
  public StreamRing(Environment environment, int capacity, ConsumerFailureListener failures) {
    this.environment = environment;
    // This strategy never runs: a consumer asks the ring only once its Pace has seen an event.
    this.ring =
        RingBuffer.createSingleProducer(StreamEvent::new, capacity, new BusySpinWaitStrategy());
    this.failures = failures;
  }

  /**
   * Adds a consumer that runs on a thread with the given name. Call before {@link #start}.
   *
   * @return the consumer's wake-up settings; by default the consumer is woken for every event
   */
  public Pace addConsumer(String threadName, EventHandler<StreamEvent<C>> handler) {
    Check.that(!started, "a consumer was added to a running ring");
    // Limit a batch to half of the ring. A consumer frees its entries only when the batch ends, and
    // the producer needs free entries in the meantime.
    int batchMax = Math.max(1, ring.getBufferSize() / 2);
    Pace pace = new Pace(environment, ring.newBarrier());
    BatchEventProcessor<StreamEvent<C>> processor =
        new BatchEventProcessorBuilder().setMaxBatchSize(batchMax).build(ring, pace, handler);
    processor.setExceptionHandler(new FailureReport(threadName, failures));
    ring.addGatingSequences(processor.getSequence());
    Thread thread = environment.newThread(threadName, processor);
    consumers.add(new Consumer(processor, thread, pace));
    return pace;
  }

  /** Adds a consumer that polls from its own loop. Call before {@link #start}. */
  public EventPoller<StreamEvent<C>> addPoller() {
    Check.that(!started, "a consumer was added to a running ring");
    EventPoller<StreamEvent<C>> poller = ring.newPoller();
    ring.addGatingSequences(poller.getSequence());
    return poller;
  }

  /** Restarts at {@code offset}, which may be below the last offset. The ring must be drained. */
  public void restartAt(long offset) {
    Check.that(
        waitingControls.isEmpty() && waitingAppended == NOTHING && isDrained(),
        "the ring is not drained at %d",
        lastOffset);
    lastOffset = offset;
  }

  /** Starts the consumers' threads. */
  public void start() {
    Check.that(!started, "the ring was started twice");
    started = true;
    for (Consumer consumer : consumers) {
      consumer.thread.start();
    }
  }

  /**
   * Signals that the stream is published up to {@code offset}. Never blocks and never fails.
   *
   * @return false if the ring is full and the offset is left pending
   */
  public boolean tryPublishAppended(long offset, int selectedDb) {
    checkOffset(offset);
    if (flush() && ring.hasAvailableCapacity(1)) {
      publish(offset, selectedDb, null);
      return true;
    }
    waitingAppended = offset;
    waitingAppendedDb = selectedDb;
    return false;
  }

  /**
   * Publishes a control event, or queues it if the ring is full. Never blocks.
   *
   * @return false if the queue is full and the event was rejected; see {@link #hasRoom}
   */
  public boolean tryPublishControl(C control, long offset, int selectedDb) {
    boolean flushed = flush();
    if (flushed && ring.hasAvailableCapacity(1)) {
      checkOffset(offset);
      publish(offset, selectedDb, control);
      return true;
    }
    if (!hasRoom()) {
      return false;
    }
    checkOffset(offset);
    // Drop the pending APPENDED event, because the control event's offset is at least as high.
    waitingAppended = NOTHING;
    StreamEvent<C> event = new StreamEvent<>();
    event.set(offset, selectedDb, control);
    waitingControls.addLast(event);
    return true;
  }

  /**
   * Publishes as many pending events as fit into the ring.
   *
   * @return true if none remain pending
   */
  public boolean flush() {
    while (!waitingControls.isEmpty() && ring.hasAvailableCapacity(1)) {
      StreamEvent<C> event = waitingControls.removeFirst();
      publish(event.offset(), event.selectedDb(), event.control());
    }
    if (waitingAppended != NOTHING && waitingControls.isEmpty() && ring.hasAvailableCapacity(1)) {
      long offset = waitingAppended;
      waitingAppended = NOTHING;
      publish(offset, waitingAppendedDb, null);
    }
    return waitingControls.isEmpty() && waitingAppended == NOTHING;
  }

  /**
   * Whether another control event would be accepted. If not, the caller must stop accepting
   * requests.
   */
  public boolean hasRoom() {
    return waitingControls.size() < WAITING_CONTROLS_MAX;
  }

  /** True when every consumer has handled everything published, and nothing is waiting. */
  public boolean isDrained() {
    return waitingControls.isEmpty()
        && waitingAppended == NOTHING
        && ring.getMinimumGatingSequence() >= ring.getCursor();
  }

  /**
   * Halts the consumers after their current event and joins their threads. For a graceful stop,
   * first publish {@link StreamEvent.Kind#STOP} and wait until {@link #isDrained}.
   */
  @Override
  public void close() {
    if (!started) {
      return;
    }
    for (Consumer consumer : consumers) {
      consumer.processor.halt();
    }
    boolean interrupted = false;
    for (Consumer consumer : consumers) {
      // Call halt() repeatedly, because a thread that is not running yet misses the call.
      long remainingMillis = JOIN_MILLIS_MAX;
      while (consumer.thread.isAlive() && remainingMillis > 0) {
        try {
          consumer.processor.halt();
          environment.join(consumer.thread, TimeUnit.MILLISECONDS.toNanos(10));
        } catch (InterruptedException e) {
          interrupted = true;
        }
        remainingMillis -= 10;
      }
      Check.that(!consumer.thread.isAlive(), "%s does not end", consumer.thread.getName());
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void publish(long offset, int db, @Nullable C control) {
    long sequence = ring.next();
    // Nothing may throw between next() and publish(), because an unpublished entry blocks the ring.
    ring.get(sequence).set(offset, db, control);
    ring.publish(sequence);
    for (int i = 0; i < consumers.size(); i++) {
      Pace pace = consumers.get(i).pace;
      if (control == null) {
        pace.published();
      } else {
        pace.wakeUp();
      }
    }
  }

  private void checkOffset(long offset) {
    Check.that(offset >= lastOffset, "an event at %d follows one at %d", offset, lastOffset);
    lastOffset = offset;
  }
}
