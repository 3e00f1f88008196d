package dev.millrace.engine.command;

import dev.millrace.engine.protocol.RequestBuffer;
import java.util.ArrayDeque;

/**
 * A pool of the buffers in which transactions queue their commands. Buffers are reused, because
 * mapping a new one takes longer than most transactions do.
 *
 * <p>Owned by: the dispatcher's thread.
 */
public final class TransactionQueues implements AutoCloseable {
  private static final int INITIAL_BYTES = 4096;

  /**
   * Buffers above this size are not reused, because the next client would be charged for the whole
   * buffer.
   */
  private static final int SPARE_BYTES_MAX = 64 * 1024;

  private static final int SPARES_MAX = 64;

  /**
   * Buffers that held more commands than this are not reused, because their on-heap command index
   * never shrinks.
   */
  private static final int COMMANDS_MAX = 1024;

  private final ArrayDeque<RequestBuffer> spares = new ArrayDeque<>();
  private boolean isClosed;

  RequestBuffer take() {
    RequestBuffer spare = spares.pollLast();
    return spare == null ? new RequestBuffer(INITIAL_BYTES) : spare;
  }

  /**
   * Returns how much of a buffer counts toward the client's memory. Free space in a large buffer is
   * excluded. That space has never been touched, and its size depends on which pooled buffer the
   * client got.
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
