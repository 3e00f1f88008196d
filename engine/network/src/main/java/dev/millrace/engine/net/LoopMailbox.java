package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Driver;
import dev.millrace.engine.net.transport.Driver.Wait;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RecentCommands;
import dev.millrace.engine.protocol.ReplyBuffer;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.varhandle.MpscUnboundedVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The ordered queue of work that other threads submit to one event loop: replies ({@link
 * ReplyBuffer}), returned batches ({@link RequestBatch}) and other tasks ({@link Runnable}). For
 * each burst of messages, the loop is woken once and flushes each connection once.
 *
 * <p>The queue is bounded indirectly: there is one batch per connection, and replies count toward
 * {@link Connection#bytesOutstanding}.
 *
 * <p>Owned by: its event loop. Any thread may call {@link #offer} and {@link #wake}, and read the
 * counters.
 */
final class LoopMailbox {
  private static final int CHUNK = 1024;

  /** The maximum number of messages handled between two socket polls. */
  private static final int BURST = 4096;

  private record AfterSends(Runnable action) {}

  private final Driver driver;
  private final Offering offering;
  private final BatchPool batches = new BatchPool();
  private final CommandLookup lookup;
  private final MpscUnboundedVarHandleArrayQueue<Object> queue =
      new MpscUnboundedVarHandleArrayQueue<>(CHUNK);

  /** True while the loop is awake or being woken, so that no further wake-up is needed. */
  private final AtomicBoolean awake = new AtomicBoolean();

  private volatile boolean stopping;

  private final ArrayDeque<Intake> postponed = new ArrayDeque<>();

  private @Nullable Intake[] unflushed = new @Nullable Intake[64];
  private int unflushedCount;
  private final ArrayDeque<Runnable> afterSends = new ArrayDeque<>();

  // Written only by the event loop.
  private final AtomicLong bytesRead = new AtomicLong();
  private final AtomicLong bytesWritten = new AtomicLong();
  private final AtomicLong reads = new AtomicLong();
  private final AtomicLong writes = new AtomicLong();

  LoopMailbox(Driver driver, Offering offering, CommandLookup commands) {
    this.driver = driver;
    this.offering = offering;
    this.lookup = new RecentCommands(commands);
  }

  /** The command lookup for this loop's connections. Event loop only. */
  CommandLookup lookup() {
    return lookup;
  }

  /** Enqueues a message, which the loop handles after the next {@link #wake}. Any thread. */
  void offer(Object message) {
    queue.offer(message);
  }

  /** Wakes the loop unless it is already awake. Any thread. */
  void wake() {
    // Pairs with the fence in take(). The queue promises only release and acquire ordering.
    VarHandle.fullFence();
    if (!queue.isEmpty() && !awake.get() && awake.compareAndSet(false, true) && !driver.wake()) {
      drainAfterStop();
    }
  }

  /** Runs an action on the loop, unless the loop has stopped. Any thread. */
  void run(Runnable action) {
    offer(action);
    wake();
  }

  /** Like {@link #run}, after the output that was queued before has been offered to its sockets. */
  void runAfterSends(Runnable action) {
    offer(new AfterSends(action));
    wake();
  }

  /** Processes pending work between two polls; returns how long the next poll may block. */
  Wait take() {
    awake.setRelease(true);
    completeSends();
    retryPostponed();
    offering.wakeExecutor();
    if (drain()) {
      offering.replied();
      if (driver.sendsInPoll()) {
        return Wait.NEVER;
      }
      if (completeSends()) {
        drain();
        completeSends();
      }
    }
    if (offering.staysAwake() || !queue.isEmpty()) {
      return Wait.NEVER;
    }
    // Clear the flag first, and then check the queue once more. A thread that adds a message after
    // this check sees the cleared flag and wakes the loop.
    awake.set(false);
    VarHandle.fullFence();
    if (!queue.isEmpty()) {
      return Wait.NEVER;
    }
    return postponed.isEmpty() ? Wait.INDEFINITELY : Wait.BRIEFLY;
  }

  /** Runs the actions that waited for sends; false when there was none. */
  private boolean completeSends() {
    boolean any = !afterSends.isEmpty();
    while (!afterSends.isEmpty()) {
      afterSends.remove().run();
    }
    return any;
  }

  /** Handles a burst of messages; false when there was none. */
  private boolean drain() {
    int handled = 0;
    Object message;
    while (handled < BURST && (message = queue.poll()) != null) {
      handle(message);
      handled++;
    }
    for (int i = 0; i < unflushedCount; i++) {
      Intake intake = unflushed[i];
      unflushed[i] = null;
      if (intake != null) {
        intake.flush();
      }
    }
    unflushedCount = 0;
    return handled > 0;
  }

  private void handle(Object message) {
    switch (message) {
      case ReplyBuffer replies -> ((Connection) replies.sink()).intake().write(replies);
      case RequestBatch batch -> batch.connection().intake().returned(batch);
      case Runnable action -> action.run();
      case AfterSends after -> afterSends.add(after.action);
      default -> throw new IllegalStateException("not a message: " + message.getClass());
    }
  }

  /** Offers a batch to the executor. Returns false if the executor's queue is full. */
  boolean offerToSink(RequestBatch batch) {
    return offering.offer(batch);
  }

  void needsFlush(Intake intake) {
    if (unflushedCount == unflushed.length) {
      unflushed = Arrays.copyOf(unflushed, unflushedCount * 2);
    }
    unflushed[unflushedCount] = intake;
    unflushedCount++;
  }

  /** A batch for the connection to read into. */
  RequestBatch takeBatch(Connection connection) {
    return batches.take(connection);
  }

  /** Returns a batch to the pool. */
  void releaseBatch(RequestBatch batch) {
    if (stopping) {
      batches.drop(batch);
    } else {
      batches.release(batch);
    }
  }

  /** Schedules {@link Intake#retry} for after the next poll. Retries run in FIFO order. */
  void retryLater(Intake intake) {
    postponed.addLast(intake);
  }

  private void retryPostponed() {
    int waiting = postponed.size();
    for (int i = 0; i < waiting; i++) {
      Intake first = postponed.pollFirst();
      if (first != null && !first.retry()) {
        // The executor's queue is still full, so stop retrying. This connection has just requeued
        // itself at the back. Move it to the front, so that it is retried first next time.
        Intake again = postponed.pollLast();
        if (again != null) {
          postponed.addFirst(again);
        }
        break;
      }
    }
  }

  /**
   * Starts shutdown. From now on, events that the {@link RequestSink} rejects are dropped, and
   * returned batches are freed instead of pooled.
   */
  void stopping() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /**
   * Drops the remaining messages and frees the pooled batches. The event loop calls this just
   * before it exits.
   */
  void finish() {
    drainAfterStop();
    batches.clear();
  }

  /**
   * Frees the queued messages after the event loop has stopped. Any thread that adds a message
   * after that point has to free it itself, so this method is synchronized.
   */
  private synchronized void drainAfterStop() {
    awake.set(false);
    Object message;
    while ((message = queue.poll()) != null) {
      switch (message) {
        case ReplyBuffer replies -> {
          if (replies.completes() instanceof RequestBatch batch) {
            releaseBatch(batch);
          }
          replies.discardChain();
        }
        case RequestBatch batch -> releaseBatch(batch);

        default -> {
          // The message is an action. Drop it, because all sockets are already closed.
        }
      }
    }
  }

  void countRead(int bytes) {
    bytesRead.setOpaque(bytesRead.getPlain() + bytes);
    reads.setOpaque(reads.getPlain() + 1);
  }

  void countWritten(long bytes) {
    bytesWritten.setOpaque(bytesWritten.getPlain() + bytes);
    writes.setOpaque(writes.getPlain() + 1);
  }

  int batchesMapped() {
    return batches.mapped();
  }

  Traffic traffic() {
    return new Traffic(
        bytesRead.getOpaque(), bytesWritten.getOpaque(), reads.getOpaque(), writes.getOpaque());
  }
}
