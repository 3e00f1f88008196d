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
   * Larger buffers are not reused, because the whole buffer would count toward the memory usage of
   * the next client.
   */
  private static final int SPARE_BYTES_MAX = 64 * 1024;

  private static final int SPARES_MAX = 64;

  /**
   * A buffer is not reused if it has held more commands than this. Each buffer indexes its commands
   * on the Java heap, and that index never shrinks.
   */
  private static final int COMMANDS_MAX = 1024;

  private final ArrayDeque<RequestBuffer> spares = new ArrayDeque<>();
  private boolean isClosed;

  RequestBuffer take() {
    RequestBuffer spare = spares.pollLast();
    return spare == null ? new RequestBuffer(INITIAL_BYTES) : spare;
  }

  /**
   * Returns how many bytes of a transaction's buffer count toward the client's memory usage. A
   * small buffer counts in full.
   *
   * <p>For a large buffer, only the used part counts. The unused part has never been touched, and
   * its size varies with the pooled buffer that the client happened to get.
   */
  static long chargeFor(RequestBuffer queue) {
    long used = queue.memoryBytes() - (queue.capacity() - queue.filled());
    return Math.max(used, Math.min(queue.memoryBytes(), SPARE_BYTES_MAX));
  }

  void recycle(RequestBuffer queue) {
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
