package dev.millrace.engine.net.transport;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;

/**
 * Binds Java NIO server sockets, interpreting addresses in the same way as the native transports.
 */
public final class ServerChannels {
  private ServerChannels() {}

  /**
   * Opens a blocking channel that listens on a TCP or Unix address.
   *
   * @param ipv6Only whether the IPv6 wildcard excludes IPv4
   */
  public static ServerSocketChannel bind(SocketAddress address, boolean ipv6Only, int backlog)
      throws IOException {
    ServerSocketChannel channel;
    SocketAddress local = address;
    if (!(address instanceof InetSocketAddress inet)) {
      channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    } else if (inet.getAddress() instanceof Inet4Address) {
      channel = ServerSocketChannel.open(StandardProtocolFamily.INET);
    } else {
      channel = ServerSocketChannel.open();
      if (inet.getAddress().isAnyLocalAddress() && !ipv6Only) {
        // Let Java choose the wildcard address, so that binding also works without IPv6.
        local = new InetSocketAddress(inet.getPort());
      }
    }
    try {
      if (ipv6Only) {
        restrictToIpv6(channel);
      }
      return channel.bind(local, backlog);
    } catch (IOException | IllegalArgumentException e) {
      channel.close();
      throw new IOException("bind: " + e.getMessage(), e);
    }
  }

  /**
   * Sets {@code IPV6_V6ONLY} directly on the channel's descriptor, because Java has no API for that
   * option.
   */
  private static void restrictToIpv6(ServerSocketChannel channel) throws IOException {
    if (!Linux.isSupported()) {
      throw new IOException("an IPv6-only wildcard needs Linux; list the IPv6 addresses instead");
    }
    try {
      NativeListener.restrictToIpv6(
          (int) Class.forName("sun.nio.ch.SelChImpl").getMethod("getFDVal").invoke(channel));
    } catch (ReflectiveOperationException e) {
      throw new IOException("cannot restrict the socket to IPv6: " + e, e);
    }
  }
}
