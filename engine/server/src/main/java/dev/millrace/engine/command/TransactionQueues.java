package dev.millrace.engine.command;

import dev.millrace.engine.protocol.RequestBuffer;
import java.util.ArrayDeque;

/**
 * The buffers in which transactions queue their commands. They are reused, because mapping one
 * takes longer than most transactions do.
 *
 * <p>Owned by: the thread that dispatches.
 */
public final class TransactionQueues implements AutoCloseable {
  private static final int INITIAL_BYTES = 4096;

  /** The next transaction is charged for all of its buffer, so a large one is not reused. */
  private static final int SPARE_BYTES_MAX = 64 * 1024;

  private static final int SPARES_MAX = 64;

  /** A buffer never shrinks its index of commands on the heap. */
  private static final int COMMANDS_MAX = 1024;

  private final ArrayDeque<RequestBuffer> spares = new ArrayDeque<>();
  private boolean isClosed;

  RequestBuffer take() {
    RequestBuffer spare = spares.pollLast();
    return spare == null ? new RequestBuffer(INITIAL_BYTES) : spare;
  }

  /**
   * The memory that counts as a client's. The room in a large buffer has never been touched, and
   * depends on the size that a reused buffer began with.
   */
  static long chargeFor(RequestBuffer queue) {
    long used = queue.memoryBytes() - (queue.capacity() - queue.filled());
    return Math.max(used, Math.min(queue.memoryBytes(), SPARE_BYTES_MAX));
  }

  void giveBack(RequestBuffer queue) {
    if (isClosed
        || spares.size() == SPARES_MAX
        || queue.count() > COMMANDS_MAX
        || queue.memoryBytes() > SPARE_BYTES_MAX) {
      queue.close();
    } else {
      queue.clear();
      spares.addLast(queue);
    }
  }

  @Override
  public void close() {
    isClosed = true;
    spares.forEach(RequestBuffer::close);
    spares.clear();
  }
}
