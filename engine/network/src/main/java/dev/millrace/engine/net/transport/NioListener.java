package dev.millrace.engine.net.transport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.function.Supplier;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listening socket for the NIO transport.
 *
 * <p>Threads: see {@link Listener}.
 */
final class NioListener implements Listener {
  private static final Logger LOG = LoggerFactory.getLogger(NioListener.class);

  private final ServerSocketChannel channel;
  private final int port;

  NioListener(SocketAddress address, boolean ipv6Only, int backlog) throws IOException {
    channel = ServerChannels.bind(address, ipv6Only, backlog);
    port = channel.getLocalAddress() instanceof InetSocketAddress bound ? bound.getPort() : 0;
  }

  @Override
  public int port() {
    return port;
  }

  @Override
  public AcceptedSocket accept(Supplier<KeepAlive> keepAlive) throws IOException {
    SocketChannel socket = channel.accept();
    try {
      socket.configureBlocking(false);
      if (!(socket.getRemoteAddress() instanceof InetSocketAddress remote)) {
        return new AcceptedSocket.Nio(socket, null, null);
      }
      configure(socket, keepAlive.get());
      return new AcceptedSocket.Nio(socket, remote, (InetSocketAddress) socket.getLocalAddress());
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private static void configure(SocketChannel socket, KeepAlive keepAlive) throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    socket.setOption(StandardSocketOptions.SO_KEEPALIVE, keepAlive.isOn());
    if (keepAlive.isOn()
        && socket.supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
      socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, keepAlive.idleSeconds());
      socket.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, keepAlive.intervalSeconds());
      socket.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, KeepAlive.PROBES);
    }
  }

  @Override
  public void interrupt() {
    close();
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      LOG.warn("Cannot close a listening socket: {}", e.getMessage());
    }
  }
}
