package dev.millrace.engine.protocol;

import org.jspecify.annotations.Nullable;

/** The destination of replies: a connection or an internal consumer. */
public interface ReplySink {
  /**
   * Queues a chain of buffers after all earlier output.
   *
   * @param first the head of the chain; null if there is nothing to send
   * @param completes the request batch that the executor has finished and now hands back to the
   *     connection; null if there is none
   * @param closeAfter whether to close the connection after sending
   */
  void send(@Nullable ReplyBuffer first, @Nullable RequestBuffer completes, boolean closeAfter);

  /**
   * Called when a buffer was sent or dropped. Any thread.
   *
   * @param bytes its capacity
   */
  void released(int bytes);
}
