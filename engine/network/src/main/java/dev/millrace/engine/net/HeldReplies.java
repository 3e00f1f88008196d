package dev.millrace.engine.net;

import dev.millrace.engine.protocol.ReplyBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jctools.queues.varhandle.SpscUnboundedVarHandleArrayQueue;

/**
 * Replies that wait, in order, until an offset of the replication stream is reached. The thread
 * that advances the offset passes them to their event loops, so the executor is not woken again
 * (decision 0005).
 *
 * <p>Replies that only show a write have their own queue, because they wait for less than those
 * that acknowledge one. A connection's reply goes there only if it has none in the other queue.
 *
 * <p>The queues are bounded indirectly (law L7): their replies count toward {@link
 * Connection#bytesOutstanding}.
 *
 * <p>Threads: the executor adds replies; any thread may call the other methods, which never block.
 */
public final class HeldReplies {
  private static final int CHUNK = 1024;

  /** Decides when a reply may leave that only shows a write. */
  @FunctionalInterface
  public interface ReadRule {
    /** Must be true, at the latest, once a write at that offset may be acknowledged. */
    boolean mayShow(long offset, long waitedNanos);
  }

  private final LongSupplier reachedOffset;
  private final ReadRule readRule;
  private final LongSupplier nanoTime;
  private final Queue<ReplyBuffer> writes = new SpscUnboundedVarHandleArrayQueue<>(CHUNK);
  private final Queue<ReplyBuffer> reads = new SpscUnboundedVarHandleArrayQueue<>(CHUNK);

  // The number of pending release() calls. The thread that raises it from 0 serves them all, and
  // meanwhile is the queues' only consumer and the owner of the list.
  private final AtomicInteger requests = new AtomicInteger();
  private final List<LoopMailbox> toWake = new ArrayList<>();

  private long readsEnd;

  /** Creates empty queues. The arguments are called on any thread. */
  public HeldReplies(LongSupplier reachedOffset, ReadRule readRule, LongSupplier nanoTime) {
    this.reachedOffset = reachedOffset;
    this.readRule = readRule;
    this.nanoTime = nanoTime;
  }

  void addWrite(ReplyBuffer reply) {
    writes.add(reply);
  }

  void addRead(ReplyBuffer reply) {
    reply.heldSinceNanos(nanoTime.getAsLong());
    readsEnd = Math.max(reads.isEmpty() ? 0 : readsEnd, reply.awaitedOffset());
    reads.add(reply);
  }

  /** An offset at which all reads that are held may leave. Executor thread only. */
  long readsEnd() {
    return readsEnd;
  }

  public boolean isEmpty() {
    return writes.isEmpty() && reads.isEmpty();
  }

  public boolean hasReads() {
    return !reads.isEmpty();
  }

  /**
   * Sends the replies whose offset has been reached. Call after adding replies, and after the
   * offset has advanced.
   */
  public void release() {
    int served = requests.getAndIncrement() == 0 ? 1 : 0;
    while (served > 0) {
      sendReached();
      served = requests.addAndGet(-served);
    }
  }

  private void sendReached() {
    sendReads();
    for (ReplyBuffer reply = writes.peek();
        reply != null && mayAcknowledge(reply);
        reply = writes.peek()) {
      // The offset may just have advanced, and an earlier read may be on the same connection.
      sendReads();
      send(writes.remove());
    }
    while (!toWake.isEmpty()) {
      toWake.removeLast().wake();
    }
  }

  private void sendReads() {
    for (ReplyBuffer reply = reads.peek(); reply != null && mayShow(reply); reply = reads.peek()) {
      send(reads.remove());
    }
  }

  private void send(ReplyBuffer reply) {
    LoopMailbox mailbox = ((Connection) reply.sink()).sendHeld(reply);
    if (!toWake.contains(mailbox)) {
      toWake.add(mailbox);
    }
  }

  private boolean mayShow(ReplyBuffer reply) {
    return readRule.mayShow(reply.awaitedOffset(), nanoTime.getAsLong() - reply.heldSinceNanos());
  }

  /** The event loop drops the replies of a connection that has been closed, and frees its batch. */
  private boolean mayAcknowledge(ReplyBuffer reply) {
    Connection connection = (Connection) reply.sink();
    // Read the offset for each reply: it can fall, and the reply may be newer than the last
    // reading.
    return reply.awaitedOffset() <= reachedOffset.getAsLong()
        || connection.isClosing()
        || !connection.isOpen();
  }
}
