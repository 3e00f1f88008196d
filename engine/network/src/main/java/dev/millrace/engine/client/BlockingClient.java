package dev.millrace.engine.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * A blocking RESP client connection; must not be used on the executor (law L6). Buffer sizes are
 * fixed and reply sizes are limited (law L7).
 *
 * <p>Threads: one thread may read while another writes, and any thread may close the connection.
 */
public final class BlockingClient implements AutoCloseable {
  private final Socket socket;
  private final RequestWriter requests;
  private final ReplyReader replies;

  private BlockingClient(Socket socket, RequestWriter requests, ReplyReader replies) {
    this.socket = socket;
    this.requests = requests;
    this.replies = replies;
  }

  /**
   * Connects, including the TLS handshake if configured.
   *
   * @param peer name of the peer in error messages, such as "the master"
   */
  public static BlockingClient connect(
      Endpoint endpoint, Transport transport, String peer, ReplyLimits limits) throws IOException {
    Socket socket = transport.newSocket();
    try {
      endpoint.connect(socket);
      Transport.Streams streams = transport.open(socket);
      return new BlockingClient(
          socket, new RequestWriter(streams.out()), new ReplyReader(streams.in(), peer, limits));
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /** The sending side. */
  public RequestWriter requests() {
    return requests;
  }

  /** The receiving side. */
  public ReplyReader replies() {
    return replies;
  }

  public InetSocketAddress localAddress() {
    return new InetSocketAddress(socket.getLocalAddress(), socket.getLocalPort());
  }

  /** The address of the server. */
  public InetSocketAddress remoteAddress() {
    return new InetSocketAddress(socket.getInetAddress(), socket.getPort());
  }

  /** Closes the socket without flushing; a read or write in progress fails. */
  @Override
  public void close() throws IOException {
    socket.close();
  }
}
