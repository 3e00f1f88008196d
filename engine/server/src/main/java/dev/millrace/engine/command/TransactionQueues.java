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

  /**
   * A cleared buffer keeps at most {@link RequestBuffer#INITIAL_BYTES}, so these take 10 MB at
   * most.
   */
  private static final int SPARES_MAX = 64;

  /** A buffer never shrinks its index of commands on the heap. */
  private static final int COMMANDS_MAX = 1024;

  private final ArrayDeque<RequestBuffer> spares = new ArrayDeque<>();
  private boolean isClosed;

  RequestBuffer take() {
    RequestBuffer spare = spares.pollLast();
    return spare == null ? new RequestBuffer(INITIAL_BYTES) : spare;
  }

  void giveBack(RequestBuffer queue) {
    if (isClosed
        || spares.size() == SPARES_MAX
        || queue.count() > COMMANDS_MAX
        || queue.hasGrownIndex()) {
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
