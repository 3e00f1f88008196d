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
 * <p>The queue is bounded indirectly (law L7): its replies count toward {@link
 * Connection#bytesOutstanding}.
 *
 * <p>Threads: the executor adds replies; any thread may call the other methods, which never block.
 */
public final class HeldReplies {
  private static final int CHUNK = 1024;

  private final LongSupplier reachedOffset;
  private final Queue<ReplyBuffer> queue = new SpscUnboundedVarHandleArrayQueue<>(CHUNK);

  // The number of pending release() calls. The thread that raises it from 0 serves them all, and
  // meanwhile is the queue's only consumer and the owner of the list.
  private final AtomicInteger requests = new AtomicInteger();
  private final List<LoopMailbox> toWake = new ArrayList<>();

  /**
   * Creates an empty queue.
   *
   * @param reachedOffset called on any thread
   */
  public HeldReplies(LongSupplier reachedOffset) {
    this.reachedOffset = reachedOffset;
  }

  void add(ReplyBuffer reply) {
    queue.add(reply);
  }

  public boolean isEmpty() {
    return queue.isEmpty();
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
    for (ReplyBuffer reply = queue.peek(); reply != null && mayLeave(reply); reply = queue.peek()) {
      queue.remove();
      LoopMailbox mailbox = ((Connection) reply.sink()).sendHeld(reply);
      if (!toWake.contains(mailbox)) {
        toWake.add(mailbox);
      }
    }
    while (!toWake.isEmpty()) {
      toWake.removeLast().wake();
    }
  }

  /** The event loop drops the replies of a connection that has been closed, and frees its batch. */
  private boolean mayLeave(ReplyBuffer reply) {
    Connection connection = (Connection) reply.sink();
    // Read the offset for each reply: it can fall, and the reply may be newer than the last
    // reading.
    return reply.awaitedOffset() <= reachedOffset.getAsLong()
        || connection.isClosing()
        || !connection.isOpen();
  }
}
