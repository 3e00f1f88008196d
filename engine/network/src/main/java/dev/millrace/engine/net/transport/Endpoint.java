package dev.millrace.engine.net.transport;

/**
 * The user of a {@link Link}: consumes its input and supplies its output.
 *
 * <p>Owned by: the link's event loop.
 */
public interface Endpoint {
  /** Bytes have arrived. The memory is valid only during the call. */
  void received(long address, int bytes);

  /** The peer has half-closed or disconnected; some of its bytes may still be unread. */
  void hungUp();

  /** EOF was received. The peer may still be reading. */
  void inputEnded();

  /**
   * Adds the memory ranges to send next to {@code into}. The memory must stay valid until {@link
   * #sent} or {@link #closed} is called.
   */
  void unsent(Spans into);

  /** Reports that {@code bytes} of the unsent data were written to the socket. */
  void sent(long bytes);

  /**
   * Called when the socket has been closed, by {@link Link#close} or after an error. No other
   * callback follows.
   */
  void closed();
}
