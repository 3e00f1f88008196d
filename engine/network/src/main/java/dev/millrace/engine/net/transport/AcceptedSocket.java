package dev.millrace.engine.net.transport;

import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * A newly accepted non-blocking socket, passed from a {@link Listener} to a {@link Driver} of the
 * same transport.
 */
public sealed interface AcceptedSocket {
  /** The client's address; null for a Unix socket. */
  @Nullable InetSocketAddress remote();

  /** The address that the client connected to; null for a Unix socket. */
  @Nullable InetSocketAddress local();

  /** The file descriptor; -1 where the transport hides it. */
  int descriptor();

  /** A socket for the io_uring or epoll transport. */
  record Native(
      int descriptor, @Nullable InetSocketAddress remote, @Nullable InetSocketAddress local)
      implements AcceptedSocket {}

  /** A socket for the NIO transport. */
  record Nio(
      SocketChannel channel, @Nullable InetSocketAddress remote, @Nullable InetSocketAddress local)
      implements AcceptedSocket {
    @Override
    public int descriptor() {
      return -1;
    }
  }
}
