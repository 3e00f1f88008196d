package dev.millrace.engine.net;

/**
 * Carries events from the event loops to the executor, normally through a ring buffer. Each method
 * is called on the connection's event loop and must not block. A method returns false if the buffer
 * is full. The loop then stops reading that connection, and soon retries the call.
 *
 * <p>For each connection, {@link #connected} comes first, then its batches one at a time, and
 * finally {@link #disconnected}. The connect and the disconnect are each reported once.
 */
public interface RequestSink {
  /** Delivers commands, a protocol error that ends the connection, or both. */
  boolean offer(RequestBatch batch);

  /** Wakes the executor for all offered batches: one system call for many clients. */
  void offered();

  /**
   * Like {@link #offered}, but wakes the executor on the caller's CPU core.
   *
   * @return whether the executor is now waiting for that core
   */
  boolean offeredOnThisCore();

  /**
   * Tells the executor that more batches are likely to arrive soon, so that it can busy-poll
   * instead of sleeping.
   *
   * @param untilNanos when to stop expecting them, on the {@link System#nanoTime} clock
   */
  void expectMore(long untilNanos);

  /** Reports a new client. To reject it, reply with an error and close it. */
  boolean connected(Connection connection);

  /**
   * Reports that either side closed the connection. The executor must still return any batch it
   * holds; later replies may be dropped.
   */
  boolean disconnected(Connection connection);
}
