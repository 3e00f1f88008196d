package dev.millrace.engine.net;

import java.io.IOException;
import java.net.Socket;

/** The layer over a socket to another server: plain TCP or TLS. */
@FunctionalInterface
public interface SocketLayer {
  /**
   * Sets up the layer. Closing the underlying socket closes both immediately. The returned socket
   * need not be closed, and closing it may block.
   *
   * @param connected a connected socket with its timeouts set
   * @return the socket to read and write
   * @throws IOException if the handshake fails or the peer is not trusted
   */
  Socket over(Socket connected) throws IOException;
}
