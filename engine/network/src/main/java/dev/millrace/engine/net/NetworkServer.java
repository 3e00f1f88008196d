package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.net.transport.AcceptedSocket;
import dev.millrace.engine.net.transport.Driver;
import dev.millrace.engine.net.transport.Link;
import dev.millrace.engine.net.transport.Listener.KeepAlive;
import dev.millrace.engine.net.transport.Transport;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RequestLimits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens, accepts connections, and runs the event loops. Clients and TLS handshakes together may
 * use only a limited number of file descriptors, so that the AOF can always open a segment. If
 * descriptors still run out, accepting pauses for a second at a time ({@link Acceptor}).
 *
 * <p>Threads: one thread starts and stops the server; any thread may call the other methods.
 */
public final class NetworkServer {

  /**
   * The number of CPU cores. Read once at startup, because an executor pinned to a core would later
   * see only one.
   */
  static final int CORES = Runtime.getRuntime().availableProcessors();

  /** File descriptors reserved for AOF segments, snapshots and transfers to replicas. */
  private static final int RESERVED_DESCRIPTORS = 64;

  /** File descriptors reserved for sending an error to clients beyond {@code maxclients}. */
  private static final int REFUSAL_DESCRIPTORS = 32;

  /**
   * The maximum number of accepted sockets that may wait for an event loop to pick them up. These
   * sockets do not count as client connections yet, so they use the reserved file descriptors.
   */
  private static final int UNCOUNTED_MAX = 16;

  private static final Logger LOG = LoggerFactory.getLogger(NetworkServer.class);

  private final Machine machine;
  private final NetworkOptions options;
  private final RequestLimits limits;
  private final RequestSink sink;
  private final Transport transport;
  private final EventLoop[] loops;
  private final Listeners listeners = new Listeners(binder(() -> true, this::admitPlain));
  private final Semaphore uncounted = new Semaphore(UNCOUNTED_MAX);
  private final AtomicInteger accepted = new AtomicInteger();

  /**
   * The TLS acceptor. It stays null until TLS is enabled, because the TLS classes are slow to load.
   */
  private volatile @Nullable TlsAcceptor tls;

  private final Map<Long, Connection> connections = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();
  private volatile int connectionsMax = Integer.MAX_VALUE;
  private volatile boolean restrictNew;
  private volatile boolean localOnly;
  private volatile long pollNanos;
  private volatile boolean lendsCores;
  private volatile KeepAlive keepAlive;
  private boolean stopped;
  private volatile Traffic trafficBaseline = Traffic.NONE;

  /**
   * Prepares the event loops; nothing listens yet.
   *
   * @throws IOException if the transport is not available
   */
  public NetworkServer(
      Machine machine,
      NetworkOptions options,
      RequestLimits limits,
      CommandLookup lookup,
      RequestSink sink)
      throws IOException {
    this.machine = machine;
    this.options = options;
    this.limits = limits;
    this.sink = sink;
    this.keepAlive = new KeepAlive(options.keepAliveSeconds());
    this.transport = machine.network().openTransport(options.transport(), options.ioThreads());
    Environment environment = machine.environment();
    this.loops = new EventLoop[options.ioThreads()];
    for (int i = 0; i < loops.length; i++) {
      Driver driver = transport.drivers().get(i);
      Offering offering = new Offering(environment, sink, () -> pollNanos, () -> lendsCores);
      LoopMailbox mailbox = new LoopMailbox(driver, offering, lookup);
      loops[i] = new EventLoop(environment, "io-" + (i + 1), driver, mailbox);
    }
  }

  /**
   * Listens on all configured addresses.
   *
   * @throws IOException if one cannot be bound; none stays bound then
   */
  public void start() throws IOException {
    for (EventLoop loop : loops) {
      loop.start();
    }

    connectionsMax = (int) Math.max(1, machine.network().spareDescriptors() - RESERVED_DESCRIPTORS);
    boolean started = false;
    try {
      listeners.listen(options.addresses(), options.port());
      started = true;
    } finally {
      if (!started) {
        stop();
      }
    }
    if (options.addresses().isEmpty()) {
      LOG.info("network I/O by {}", transportName());
    } else {
      LOG.info("listening on {} port {} by {}", options.addresses(), port(), transportName());
    }
  }

  /**
   * Rebinds to new addresses or a new port; port 0 stops listening. Existing connections stay open.
   *
   * @throws IOException if binding fails
   */
  public void relisten(List<String> addresses, int port) throws IOException {
    listeners.relisten(addresses, port);
    LOG.info("listening on {} port {}", addresses, port);
  }

  /**
   * Binds or rebinds the TLS listeners; port 0 stops listening. Existing connections stay open.
   *
   * @throws IOException if binding fails
   */
  public void listenTls(List<String> addresses, int port, TlsEngines engines) throws IOException {
    if (tls == null && port != 0) {
      tls = new TlsAcceptor(this, engines);
    }
    if (tls != null) {
      tls.listeners().relisten(addresses, port);
      LOG.info("listening on {} port {} for TLS", addresses, port);
    }
  }

  /** The TCP port listened on for TLS; 0 for none. */
  public int tlsPort() {
    return tls == null ? 0 : tls.listeners().port();
  }

  /**
   * Also listens on a Unix socket. Fails if another server is already listening at that path.
   *
   * @param permissions the file mode, as in {@code chmod}; 0 keeps the default
   */
  public void listenUnix(Path path, int permissions) throws IOException {
    listeners.listenUnix(path, permissions);
    LOG.info("listening on {}", path);
  }

  /** Sets the TCP keepalive idle time for new connections. */
  public void keepAliveSeconds(int seconds) {
    keepAlive = new KeepAlive(seconds);
  }

  /**
   * Returns a factory for listening sockets. Each accepted client is assigned to an event loop.
   *
   * @param begin called on that event loop with the new client's socket
   */
  Listeners.Binder binder(BooleanSupplier hasRoom, BiConsumer<Link, LoopMailbox> begin) {
    return (address, ipv6Only) ->
        Acceptor.start(
            machine.environment(),
            transport.listen(address, ipv6Only, options.acceptBacklog()),
            hasRoom,
            () -> keepAlive,
            socket -> assignToLoop(socket, begin));
  }

  private void assignToLoop(AcceptedSocket socket, BiConsumer<Link, LoopMailbox> begin) {
    uncounted.acquireUninterruptibly();
    EventLoop loop = loops[Math.floorMod(accepted.getAndIncrement(), loops.length)];
    loop.mailbox.run(() -> {
      try {
        begin.accept(loop.driver.link(socket), loop.mailbox);
      } finally {
        uncounted.release();
      }
    });
  }

  private void admitPlain(Link link, LoopMailbox mailbox) {
    if (tls != null) {
      tls.yieldDescriptor();
    }
    admit(link, mailbox);
  }

  /** Admits or rejects a client. Runs on its event loop. */
  void admit(Link link, LoopMailbox mailbox) {
    if (freeDescriptors() <= 0) {
      Refusal.refuse(link, Refusal.Reason.TOO_MANY);
    } else if (localOnly && !isLocal(link.socket())) {
      Refusal.refuse(link, Refusal.Reason.PROTECTED);
    } else {
      new Intake(this, mailbox, link).begin();
    }
  }

  /** The TCP port listened on; 0 for none. */
  public int port() {
    return listeners.port();
  }

  /** Name of the transport in use: {@code io_uring}, {@code epoll} or {@code nio}. */
  public String transportName() {
    return transport.kind().text();
  }

  /** Sets whether new clients must authenticate; see {@link Connection#restricted}. */
  public void restrictNewConnections(boolean restricted) {
    restrictNew = restricted;
  }

  /**
   * Sets whether new remote connections are rejected (protected mode). Existing connections stay
   * open.
   */
  public void admitOnlyLocal(boolean only) {
    localOnly = only;
  }

  private static boolean isLocal(AcceptedSocket socket) {
    InetSocketAddress peer = socket.remote();
    return peer == null || peer.getAddress().isLoopbackAddress();
  }

  /** Sets how long threads may busy-poll after a request: see {@link Polling}. */
  public void pollMicros(long micros) {
    // On a single core, busy-polling would keep a local client from running.
    pollNanos = machine.environment().cores() > 1 ? TimeUnit.MICROSECONDS.toNanos(micros) : 0;
  }

  /**
   * Sets {@code executor-affinity}: whether an event loop may move the executor to its own CPU core
   * when it wakes the executor. See {@link Offering}.
   */
  public void lendCores(boolean on) {
    lendsCores = on;
  }

  /**
   * Wakes the event loops to send the replies queued since the last call. The executor calls this
   * after each burst of commands. It costs one check per loop, plus a system call for each sleeping
   * loop.
   */
  public void wakeLoops() {
    for (EventLoop loop : loops) {
      loop.mailbox.wake();
    }
  }

  /**
   * The highest {@code maxclients} that the file descriptor limit allows. Valid after {@link
   * #start}.
   */
  public int clientsMax() {
    return Math.max(1, connectionsMax - REFUSAL_DESCRIPTORS);
  }

  /** The number of file descriptors still available for new clients. */
  int freeDescriptors() {
    return connectionsMax - connections.size();
  }

  /**
   * The number of client connections. A closed connection counts until the executor has been
   * notified.
   */
  public int connectionCount() {
    return connections.size();
  }

  /** Client traffic since startup or {@link #resetStatistics}. */
  public Traffic traffic() {
    return totalTraffic().minus(trafficBaseline);
  }

  /**
   * Resets the traffic counters for CONFIG RESETSTAT. Only the event loops may write them, so this
   * records a baseline to subtract.
   */
  public void resetStatistics() {
    trafficBaseline = totalTraffic();
  }

  private Traffic totalTraffic() {
    Traffic total = Traffic.NONE;
    for (EventLoop loop : loops) {
      total = total.plus(loop.mailbox.traffic());
    }
    return total;
  }

  /**
   * The number of allocated request batches, pooled or in use. It drops to 0 after {@link #stop},
   * once the executor has returned every batch.
   */
  public int batchesMapped() {
    int sum = 0;
    for (EventLoop loop : loops) {
      sum += loop.mailbox.batchesMapped();
    }
    return sum;
  }

  /**
   * Stops listening and leaves existing connections open.
   *
   * <p>{@link #stop} also does this.
   */
  public void stopListening() {
    listeners.stop();
    if (tls != null) {
      tls.listeners().stop();
    }
  }

  /**
   * Closes all sockets and stops the event loops. Each disconnect is reported to the {@link
   * RequestSink}, unless the sink is full. The executor may still return request batches after this
   * call. Does nothing if the server has already stopped, for example after a failed {@link
   * #start}.
   */
  public void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    stopListening();
    if (tls != null) {
      tls.stopHandshakes();
    }
    for (EventLoop loop : loops) {
      loop.mailbox.stopping();
    }
    for (Connection connection : connections.values()) {
      connection.close();
    }
    for (EventLoop loop : loops) {
      loop.stop();
    }
    if (tls != null) {
      tls.close();
    }
  }

  Connection newConnection(AcceptedSocket socket, LoopMailbox mailbox, Intake intake) {
    Connection connection =
        new Connection(
            lastId.incrementAndGet(), socket, listeners.unixName(), mailbox, intake, restrictNew);
    connections.put(connection.id(), connection);
    return connection;
  }

  void unregister(Connection connection) {
    connections.remove(connection.id());
  }

  RequestLimits limits() {
    return limits;
  }

  RequestSink sink() {
    return sink;
  }
}
