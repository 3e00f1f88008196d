package dev.millrace.engine.net;

import dev.millrace.engine.net.TurningLoop.Look;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RecentCommands;
import dev.millrace.engine.protocol.ReplyBuffer;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.varhandle.MpscUnboundedVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * What other threads want done on one event loop, in order: replies ({@link ReplyBuffer}), batches
 * given back ({@link RequestBatch}) and anything else ({@link Runnable}). The loop is woken once
 * per burst, and flushes each connection once per burst.
 *
 * <p>The queue is bounded by what its senders have outstanding: one batch per connection, and
 * replies that {@link Connection#bytesOutstanding} shows.
 *
 * <p>Owned by: its event loop; {@link #offer}, {@link #wake} and the counters any thread.
 */
final class LoopMailbox implements TurningLoop.Turn {
  private static final int CHUNK = 1024;

  /** Messages handled before the loop looks at its sockets again. */
  private static final int BURST = 4096;

  private static final long RETRY_MICROS = 250;

  final EventLoop loop;
  private final Offering offering;
  private final BatchPool batches = new BatchPool();
  private final CommandLookup lookup;
  private final MpscUnboundedVarHandleArrayQueue<Object> queue =
      new MpscUnboundedVarHandleArrayQueue<>(CHUNK);

  /** Whether the loop will look here without being told: it is awake, or being woken. */
  private final AtomicBoolean attended = new AtomicBoolean();

  private final Runnable wakeUp = () -> {};
  private volatile boolean stopping;

  private final ArrayDeque<Intake> refused = new ArrayDeque<>();
  private boolean retryScheduled;
  private @Nullable Intake[] unflushed = new @Nullable Intake[64];
  private int unflushedCount;

  // One writer, the loop.
  private final AtomicLong bytesRead = new AtomicLong();
  private final AtomicLong bytesWritten = new AtomicLong();
  private final AtomicLong reads = new AtomicLong();
  private final AtomicLong writes = new AtomicLong();

  LoopMailbox(EventLoop loop, Offering offering, CommandLookup commands) {
    this.loop = loop;
    this.offering = offering;
    this.lookup = new RecentCommands(commands);
  }

  /** Finds the commands of this loop's connections. On the loop. */
  CommandLookup lookup() {
    return lookup;
  }

  /** Leaves a message; the loop sees it after the next {@link #wake}. Any thread. */
  void offer(Object message) {
    queue.offer(message);
  }

  /** Makes the loop look, unless it will anyway. Any thread. */
  void wake() {
    if (!queue.isEmpty() && !attended.get() && attended.compareAndSet(false, true)) {
      try {
        loop.execute(wakeUp);
      } catch (RejectedExecutionException stopped) {
        drainAfterStop();
      }
    }
  }

  @Override
  public Look take() {
    attended.setRelease(true);
    offering.looked(!queue.isEmpty());
    if (drain()) {
      offering.replied();
      return Look.GLANCE;
    }
    if (offering.staysAwake()) {
      return Look.GLANCE;
    }
    // Before the last look: whoever offers after that must find it false and wake us.
    attended.set(false);
    return queue.isEmpty() ? Look.WAIT : Look.GLANCE;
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
      default -> throw new IllegalStateException("not a message: " + message.getClass());
    }
  }

  /** Offers a batch to the sink; false when that has no room. */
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

  /** Takes a batch back for the next connection that has something to say. */
  void giveBatch(RequestBatch batch) {
    if (stopping) {
      batches.drop(batch);
    } else {
      batches.give(batch);
    }
  }

  /** The sink had no room for what this connection offered: ask again soon, in the same order. */
  void retryLater(Intake intake) {
    refused.addLast(intake);
    scheduleRetry();
  }

  private void scheduleRetry() {
    if (!retryScheduled) {
      retryScheduled = true;
      Future<?> _ = loop.schedule(this::retry, RETRY_MICROS, TimeUnit.MICROSECONDS);
    }
  }

  private void retry() {
    retryScheduled = false;
    int waiting = refused.size();
    for (int i = 0; i < waiting; i++) {
      Intake first = refused.pollFirst();
      if (first != null && !first.offerAgain()) {
        // It put itself at the end; the ring is full for the others just as well.
        Intake again = refused.pollLast();
        if (again != null) {
          refused.addFirst(again);
        }
        break;
      }
    }
    if (!refused.isEmpty()) {
      scheduleRetry();
    }
  }

  /** From now on what the sink refuses is dropped and free batches are unmapped. */
  void stopping() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /** Does what was asked for so far, and unmaps the free batches. On the loop, before it ends. */
  void finish() {
    int bursts = Math.ceilDiv(queue.size(), BURST);
    while (bursts > 0 && drain()) {
      bursts--;
    }
    batches.clear();
  }

  /** The loop has ended: whoever offers now clears up himself, one at a time. */
  synchronized void drainAfterStop() {
    attended.set(false);
    Object message;
    while ((message = queue.poll()) != null) {
      switch (message) {
        case ReplyBuffer replies -> {
          if (replies.completes() instanceof RequestBatch batch) {
            giveBatch(batch);
          }
          replies.discardChain();
        }
        case RequestBatch batch -> giveBatch(batch);
        case SliceWrite write -> write.drop();
        default -> {
          // An action on a socket that is closed.
        }
      }
    }
  }

  @SuppressWarnings(
      "NonAtomicOperationOnVolatileField") // one writer, the loop; volatile for readers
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
