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

  /** Starts receiving. Called once, before everything below. */
  void begin(Endpoint endpoint);

  /**
   * Pauses or resumes receiving (L7). Up to {@link Driver#OVERRUN_BYTES} may still be delivered
   * after a pause.
   */
  void receiving(boolean wanted);

  /** Sends the endpoint's {@link Endpoint#unsent} bytes as the socket takes them. */
  void send();

  /**
   * A second descriptor of the socket, which the caller writes to and closes. {@link #close} ends
   * the connection for both. Empty if bytes cannot bypass this link.
   */
  OptionalInt lendDescriptor() throws IOException;

  /**
   * Closes the socket without waiting for room in it; a {@link #send} just before still gets one
   * attempt. {@link Endpoint#closed} follows, but never within this call. A second call does
   * nothing.
   */
  void close();
}
