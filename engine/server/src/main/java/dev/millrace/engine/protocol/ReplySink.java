package dev.millrace.engine.protocol;

import org.jspecify.annotations.Nullable;

/** The destination of replies: a connection or an internal consumer. */
public interface ReplySink {
  /**
   * Queues a chain of buffers after all earlier output.
   *
   * @param first the head of the chain; null if there is nothing to send
   * @param completes a finished batch to return to its connection, or null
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
