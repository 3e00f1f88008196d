package dev.millrace.engine.net;

import java.io.IOException;
import java.net.BindException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listening sockets: one for each TCP address, and a Unix socket.
 *
 * <p>Threads: one at a time.
 */
final class Listeners {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

  /** Starts accepting clients at an address. */
  @FunctionalInterface
  interface Binder {
    Acceptor bind(SocketAddress address, boolean ipv6Only) throws IOException;
  }

  private final Binder binder;
  private final List<Acceptor> tcp = new ArrayList<>();
  private @Nullable Acceptor unix;
  private @Nullable UnixSocketFile unixFile;
  private volatile @Nullable Path unixPath;

  Listeners(Binder binder) {
    this.binder = binder;
  }

  /**
   * Listens on all given addresses; see {@link NetworkOptions#addresses}.
   *
   * @throws IOException if an address cannot be bound. The sockets already opened are then closed
   */
  void listen(List<String> addresses, int port) throws IOException {
    boolean started = false;
    try {
      for (BindName name : BindName.of(addresses)) {
        listen(name, tcp.isEmpty() ? port : port());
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

  private void listen(BindName name, int port) throws IOException {
    try {
      tcp.add(binder.bind(name.at(port), name.isIpv6Only()));
    } catch (IOException e) {
      if (!name.maySkip()) {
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

  /**
   * Starts listening on new addresses or a new port. If the port changes, the new sockets are
   * opened before the old ones are closed. If it stays the same, the old sockets have to be closed
   * first.
   *
   * @throws IOException if an address cannot be bound; the old sockets may already be closed
   */
  void relisten(List<String> addresses, int port) throws IOException {
    if (!tcp.isEmpty() && port == port()) {
      stopTcp();
      listen(addresses, port);
      return;
    }
    Listeners fresh = new Listeners(binder);
    fresh.listen(port == 0 ? List.of() : addresses, port);
    stopTcp();
    tcp.addAll(fresh.tcp);
  }

  /**
   * Listens on a Unix socket. Fails if another server is already listening at that path.
   *
   * @param permissions the file mode, as in {@code chmod}; 0 keeps the default
   */
  void listenUnix(Path path, int permissions) throws IOException {
    // Set the path before binding. A client may connect immediately, and its address is derived
    // from the path.
    unixPath = path;
    try {
      UnixSocketFile.removeStale(path);
      unix = binder.bind(UnixDomainSocketAddress.of(path), false);
    } catch (IOException e) {
      throw new IOException("Opening Unix socket " + path + ": " + e.getMessage(), e);
    }
    unixFile = new UnixSocketFile(path);
    if (permissions != 0) {
      unixFile.chmod(permissions);
    }
  }

  /** The address shown for Unix socket clients: {@code path:0}. */
  String unixName() {
    return (unixPath == null ? "?" : unixPath.toString()) + ":0";
  }

  /** The TCP port; 0 for none. */
  int port() {
    return tcp.isEmpty() ? 0 : tcp.getFirst().port();
  }

  private void stopTcp() {
    tcp.forEach(Acceptor::close);
    tcp.clear();
  }

  /** Stops listening, and deletes the Unix socket's file. */
  void stop() {
    stopTcp();
    if (unixFile != null) {
      try {
        unixFile.deleteIfOurs();
      } catch (IOException e) {
        LOG.warn("Cannot delete {}: {}", unixPath, e.getMessage());
      }
      unixFile = null;
    }
    if (unix != null) {
      unix.close();
      unix = null;
    }
  }
}
