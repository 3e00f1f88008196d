package dev.millrace.engine.net;

import java.io.IOException;
import java.net.Socket;

/** Wraps an outgoing socket in TLS, or leaves it as plain TCP. */
@FunctionalInterface
public interface SocketLayer {
  /**
   * Adds this layer to a connected socket. To disconnect, close the original socket, which takes
   * effect immediately. Closing the returned socket is unnecessary and may block.
   *
   * @param connected a connected socket with its timeouts set
   * @return the socket to read and write
   * @throws IOException if the handshake fails or the peer is not trusted
   */
  Socket over(Socket connected) throws IOException;
}
