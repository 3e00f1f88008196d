package dev.millrace.engine.net.transport;

/**
 * The user of a {@link Link}: consumes what arrives and holds what is to be sent.
 *
 * <p>Owned by: the link's event loop.
 */
public interface Endpoint {
  /** Bytes have arrived. The memory is valid only during the call. */
  void received(long address, int bytes);

  /** The peer has finished sending, or is gone, though some of its bytes may still be unread. */
  void hungUp();

  /** The peer's last byte was received. It may still read. */
  void inputEnded();

  /**
   * Lists the bytes to send next. They must stay in place until {@link #sent} or {@link #closed}.
   */
  void unsent(Spans into);

  /** The socket has taken that many of the unsent bytes. */
  void sent(long bytes);

  /** The last call: the socket is closed, by {@link Link#close} or after an error. */
  void closed();
}
