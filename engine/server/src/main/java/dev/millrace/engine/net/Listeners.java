package dev.millrace.engine.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets that are listened on: one for each address, and one in the file system.
 *
 * <p>Threads: one at a time.
 */
final class Listeners {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);
  private static final PosixFilePermission[] PERMISSIONS = PosixFilePermission.values();

  private final List<Channel> tcp = new ArrayList<>();
  private @Nullable Channel unix;
  private @Nullable Path unixPath;

  /**
   * Listens on every address of a list; see {@link NetworkOptions#addresses}.
   *
   * @throws IOException when one of them cannot be had; then none of them is listened on
   */
  void listen(ServerBootstrap server, List<String> addresses, int port) throws IOException {
    boolean started = false;
    try {
      for (BindName name : BindName.of(addresses)) {
        listen(server, name, tcp.isEmpty() ? port : port());
      }
      if (tcp.isEmpty() && !addresses.isEmpty()) {
        throw new BindException(
            "none of the bind addresses " + addresses + " is available on this host");
      }
      started = true;
    } finally {
      if (!started) {
        stopTcp();
      }
    }
  }

  private void listen(ServerBootstrap server, BindName name, int port) throws IOException {
    try {
      tcp.add(bind(server, name.at(port)));
    } catch (IOException e) {
      if (!name.isOptional()) {
        throw new IOException(
            "Could not create server TCP listening socket "
                + name.text()
                + ":"
                + port
                + ": "
                + e.getMessage(),
            e);
      }
      LOG.info("Skipping optional bind address {}: {}", name.text(), e.getMessage());
    }
  }

  private static Channel bind(ServerBootstrap server, SocketAddress address) throws IOException {
    try {
      return server.bind(address).sync().channel();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while binding " + address, e);
    } catch (Exception e) { // Netty rethrows the I/O error undeclared
      // Each transport has words of its own before the system's.
      String why =
          String.valueOf(e.getMessage()).replaceFirst("^.*failed with error\\(.*\\): ", "");
      throw new IOException("bind: " + why, e);
    }
  }

  /**
   * Listens on other addresses than before, or on another port. Another port is bound before the
   * old one is given up; the same one must be free first.
   *
   * @throws IOException when one of them cannot be had; then the old ones may be lost
   */
  void relisten(ServerBootstrap server, List<String> addresses, int port) throws IOException {
    if (!tcp.isEmpty() && port == port()) {
      stopTcp();
      listen(server, addresses, port);
      return;
    }
    Listeners fresh = new Listeners();
    fresh.listen(server, port == 0 ? List.of() : addresses, port);
    stopTcp();
    tcp.addAll(fresh.tcp);
  }

  /**
   * Listens on a socket in the file system, in place of whatever is there under that name.
   *
   * @param permissions as in {@code chmod}; 0 leaves them as they are
   */
  void listenUnix(ServerBootstrap server, SocketAddress address, Path path, int permissions)
      throws IOException {
    Files.deleteIfExists(path);
    try {
      unix = bind(server, address);
    } catch (IOException e) {
      throw new IOException("Opening Unix socket " + path + ": " + e.getMessage(), e);
    }
    unixPath = path;
    if (permissions != 0) {
      Set<PosixFilePermission> set = EnumSet.noneOf(PosixFilePermission.class);
      for (int bit = 0; bit < PERMISSIONS.length; bit++) {
        if ((permissions >> (PERMISSIONS.length - 1 - bit) & 1) != 0) {
          set.add(PERMISSIONS[bit]);
        }
      }
      Files.setPosixFilePermissions(path, set);
    }
  }

  /** The name that clients of the socket in the file system have: {@code path:0}. */
  String unixName() {
    return (unixPath == null ? "?" : unixPath.toString()) + ":0";
  }

  /** The TCP port; 0 for none. */
  int port() {
    return tcp.isEmpty() ? 0 : ((InetSocketAddress) tcp.getFirst().localAddress()).getPort();
  }

  private void stopTcp() {
    for (Channel channel : tcp) {
      ChannelFuture _ = channel.close().awaitUninterruptibly();
    }
    tcp.clear();
  }

  /** Listens no longer; the socket in the file system goes. */
  void stop() {
    stopTcp();
    if (unix != null && unixPath != null) {
      ChannelFuture _ = unix.close().awaitUninterruptibly();
      unix = null;
      try {
        Files.deleteIfExists(unixPath);
      } catch (IOException e) {
        LOG.warn("Cannot delete {}: {}", unixPath, e.getMessage());
      }
    }
  }
}
