package dev.millrace.engine.cluster;

import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Connection;
import dev.millrace.engine.cluster.state.Link;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.net.BindName;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.PluginContext.NodeLayers;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets of the cluster bus. Their events are delivered on the executor thread.
 *
 * <p>Threads: the executor, and one acceptor per address.
 */
final class Bus implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Bus.class);
  private static final long ACCEPT_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Machine machine;
  private final Config config;
  private final NodeLayers layers;
  private final BusInbox inbox;
  private final Cluster cluster;
  private final List<ServerSocket> serverSockets = new ArrayList<>();

  /** Ordered, so that a simulated shutdown replays exactly. */
  private final Queue<BusConnection> open = new ConcurrentLinkedQueue<>();

  Bus(PluginContext server, Cluster cluster) {
    this.machine = server.machine();
    this.config = server.config();
    this.layers = server.nodes();
    this.inbox = new BusInbox(server.executor());
    this.cluster = cluster;
  }

  /**
   * Binds the bus port on the {@code bind} addresses, without accepting connections yet.
   *
   * @throws IOException if binding fails
   */
  void listen(int port) throws IOException {
    for (BindName name : BindName.of(config.network.bind.value())) {
      try {
        serverSockets.add(machine.network().listen(name, port));
      } catch (IOException e) {
        if (!name.maySkip()) {
          throw new IOException(
              "Failed listening on port " + port + " (cluster), aborting: " + e.getMessage(), e);
        }
      }
    }
    if (serverSockets.isEmpty()) {
      throw new BindException(
          "none of the bind addresses is available on this host for the cluster bus port");
    }
  }

  /** Starts accepting connections. */
  void open() {
    for (ServerSocket serverSocket : serverSockets) {
      machine.environment().newVirtualThread("bus listener", () -> accept(serverSocket)).start();
    }
  }

  private void accept(ServerSocket serverSocket) {
    while (!serverSocket.isClosed()) {
      try {
        LinkListener listener = new LinkListener(null);
        Socket socket = serverSocket.accept();
        listener.connection = BusConnection.accepted(machine, socket, layers.from(), listener);
        open.add(listener.connection);
        listener.connection.start();
      } catch (IOException e) {
        if (!serverSocket.isClosed()) {
          LOG.warn("Error accepting cluster node: {}", e.getMessage());
          // Back off before retrying; the usual cause is a lack of file descriptors.
          machine.environment().parkNanos(ACCEPT_BACKOFF_NANOS);
        }
      }
    }
  }

  /** Begins to connect to a node. */
  Connection connect(String ip, int port, Link link) {
    LinkListener listener = new LinkListener(link);
    int timeout = Math.clamp(config.cluster.nodeTimeout.value(), 1, Integer.MAX_VALUE);
    Endpoint node =
        new Endpoint(
            InetSocketAddress.createUnresolved(ip, port),
            config.network.bindSourceAddr.value(),
            timeout);
    BusConnection connection = BusConnection.to(machine, node, layers.to(), listener);
    listener.connection = connection;
    open.add(connection);
    connection.start();
    return connection;
  }

  BusInbox inbox() {
    return inbox;
  }

  /** The number of open connections. */
  int connections() {
    return open.size();
  }

  /** The total bytes queued for other nodes. */
  long unsentBytes() {
    return open.stream().mapToLong(BusConnection::unsentBytes).sum();
  }

  /** Forwards one connection's events to the cluster. */
  private final class LinkListener implements BusConnection.Listener {
    // Set before the connection is started.
    private @Nullable BusConnection connection;

    /**
     * The cluster's link for this connection. For an incoming connection, null until it opens.
     * Executor thread.
     */
    private @Nullable Link link;

    LinkListener(@Nullable Link link) {
      this.link = link;
    }

    @Override
    public void opened() {
      inbox.add(
          this::open,
          () -> {
            open();
            return true;
          });
    }

    private void open() {
      if (link != null) {
        cluster.opened(link);
      } else if (connection != null) {
        link = cluster.accepted(connection);
      }
    }

    @Override
    public void received(Packet packet, Runnable onHandled) {
      inbox.add(
          () -> {
            onHandled.run();
            if (link != null) {
              cluster.received(link, packet);
            }
          },
          () -> {
            boolean isDone = link == null || cluster.receivedDuringScript(link, packet);
            if (isDone) {
              onHandled.run();
            }
            return isDone;
          });
    }

    @Override
    public void lost(String why) {
      if (connection != null) {
        open.remove(connection);
      }
      inbox.add(
          () -> {
            if (link != null) {
              LOG.debug("Cluster bus connection closed: {}", why);
              cluster.lost(link);
            }
          },
          () -> link == null);
    }
  }

  @Override
  public void close() {
    for (ServerSocket serverSocket : serverSockets) {
      try {
        serverSocket.close();
      } catch (IOException e) {
        LOG.debug("Error closing the cluster bus port: {}", e.toString());
      }
    }
    open.forEach(BusConnection::close);
  }
}
