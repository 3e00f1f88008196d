package dev.millrace.engine.net.transport;

import java.io.IOException;
import java.util.OptionalInt;

/**
 * A connected socket on its event loop.
 *
 * <p>Owned by: that event loop.
 */
public interface Link {
  /** The addresses and the descriptor of the socket. */
  AcceptedSocket socket();

  /** Starts receiving. Must be called once, before any other method except {@link #socket}. */
  void begin(Endpoint endpoint);

  /**
   * Pauses or resumes receiving, for backpressure (law L7). Up to {@link Driver#OVERRUN_BYTES} may
   * still be delivered after a pause.
   */
  void receiving(boolean wanted);

  /**
   * Starts sending the bytes listed by {@link Endpoint#unsent}, and continues whenever the socket
   * is writable.
   */
  void send();

  /**
   * Duplicates the socket's descriptor for direct writes. The caller must close the duplicate.
   * {@link #close} ends the connection for both descriptors. Returns empty if direct writes are
   * impossible, as with TLS or NIO.
   */
  OptionalInt duplicateDescriptor() throws IOException;

  /**
   * Closes the socket. Output from an earlier {@link #send} still gets one write attempt, but the
   * link does not wait for the socket to become writable. {@link Endpoint#closed} is called later,
   * never from within this method. A second call does nothing.
   */
  void close();
}
