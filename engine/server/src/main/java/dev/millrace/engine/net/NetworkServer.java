package dev.millrace.engine.net;

import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RequestLimits;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.IoEventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens, accepts, and runs the event loops. Clients for whom the process would have no
 * descriptors left are answered an error and closed, as Redis does by lowering {@code maxclients}:
 * so the log can always roll, and accepting never spins on a lack of descriptors. Should they run
 * out all the same, accepting pauses for a second at a time ({@link AcceptPause}).
 *
 * <p>Threads: start and stop by one thread; the rest any.
 */
public final class NetworkServer {
  /** Bytes asked of the socket at once; fixed, so that receiving allocates nothing. */
  private static final int RECEIVE_BYTES = 32 * 1024;

  /** Descriptors kept for segments, bases and replicas' transfers. */
  private static final int RESERVED_DESCRIPTORS = 64;

  private static final long STOP_SECONDS = 5;
  private static final Logger LOG = LoggerFactory.getLogger(NetworkServer.class);

  private final NetworkOptions options;
  private final RequestLimits limits;
  private final RequestSink sink;
  private final Transport transport;
  private final IoEventLoopGroup group;
  private final Map<EventLoop, LoopMailbox> mailboxOf = new HashMap<>();
  private final LoopMailbox[] mailboxes;
  private final Listeners listeners = new Listeners();

  /** Null until TLS is asked for: its classes take time to load. */
  private @Nullable TlsEntrance tls;

  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastId = new AtomicLong();
  private int connectionsMax = Integer.MAX_VALUE;
  private volatile boolean restrictNew;
  private volatile boolean localOnly;
  private volatile long outputPauseBytes;
  private volatile long pollNanos;
  private int keepAliveSeconds;
  private volatile Traffic trafficBefore = Traffic.NONE;

  /** Prepares the event loops; nothing listens yet. */
  public NetworkServer(
      NetworkOptions options, RequestLimits limits, CommandLookup lookup, RequestSink sink) {
    this.options = options;
    this.limits = limits;
    this.sink = sink;
    this.outputPauseBytes = options.outputPauseBytes();
    this.keepAliveSeconds = options.keepAliveSeconds();
    NetworkPreparation.await();
    this.transport = Transport.of(options.transport());
    this.group = TurningLoop.group("io", options.ioThreads(), transport.handlers());
    List<LoopMailbox> all = new ArrayList<>();
    for (EventExecutor executor : group) {
      TurningLoop loop = (TurningLoop) executor;
      LoopMailbox mailbox = new LoopMailbox(loop, new Offering(sink, () -> pollNanos), lookup);
      loop.between(mailbox);
      mailboxOf.put(mailbox.loop, mailbox);
      all.add(mailbox);
    }
    this.mailboxes = all.toArray(new LoopMailbox[0]);
  }

  /**
   * Listens on every address.
   *
   * @throws IOException when one of them cannot be had; then none is listened on
   */
  public void start() throws IOException {
    Refusal.prepare();
    connectionsMax = (int) Math.max(1, Descriptors.spare() - RESERVED_DESCRIPTORS);
    boolean started = false;
    try {
      listeners.listen(tcp(this::begin), options.addresses(), options.port());
      started = true;
    } finally {
      if (!started) {
        stop();
      }
    }
    LOG.info("listening on {} port {} by {}", options.addresses(), port(), transport);
  }

  /**
   * Listens on other addresses from now on, or on another port; 0 for none. Connections stay.
   *
   * @throws IOException when they cannot be had
   */
  public void relisten(List<String> addresses, int port) throws IOException {
    listeners.relisten(tcp(this::begin), addresses, port);
    LOG.info("listening on {} port {}", addresses, port);
  }

  /**
   * Listens for clients that speak TLS, in place of where it did so before; 0 for nowhere.
   * Connections stay.
   *
   * @param engines gives the server's end of each new connection; called by any thread
   * @throws IOException when the addresses cannot be had
   */
  public void listenTls(List<String> addresses, int port, Supplier<SSLEngine> engines)
      throws IOException {
    if (tls == null && port != 0) {
      tls = new TlsEntrance(this, connectionsMax, engines);
      connectionsMax -= tls.handshakesMax();
    }
    if (tls != null) {
      ServerBootstrap server =
          tcp(tls::begin)
              .childOption(
                  ChannelOption.RECVBUF_ALLOCATOR,
                  new FixedRecvByteBufAllocator(TlsEntrance.RECEIVE_BYTES));
      tls.listeners().relisten(server, addresses, port);
      LOG.info("listening on {} port {} for TLS", addresses, port);
    }
  }

  /** The TCP port listened on for TLS; 0 for none. */
  public int tlsPort() {
    return tls == null ? 0 : tls.listeners().port();
  }

  /**
   * Listens on a socket in the file system too, in place of whatever is there under that name.
   *
   * @param permissions as in {@code chmod}; 0 leaves them as they are
   */
  public void listenUnix(Path path, int permissions) throws IOException {
    ServerBootstrap server = bootstrap(this::begin).channel(transport.serverDomainChannel);
    listeners.listenUnix(server, transport.address(path), path, permissions);
    LOG.info("listening on {}", path);
  }

  /** Changes the idle time before TCP asks whether a peer lives, for connections to come. */
  public void keepAliveSeconds(int seconds) {
    keepAliveSeconds = seconds;
  }

  private ServerBootstrap bootstrap(Consumer<Channel> begin) {
    return new ServerBootstrap()
        .group(group)
        .option(ChannelOption.SO_BACKLOG, options.acceptBacklog())
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
        .childOption(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(RECEIVE_BYTES))
        .handler(AcceptPause.onEachListener())
        .childHandler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                begin.accept(channel);
              }
            });
  }

  private ServerBootstrap tcp(Consumer<Channel> begin) {
    ServerBootstrap server =
        bootstrap(begin)
            .channel(transport.serverChannel)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true);
    transport.keepAlive(server, keepAliveSeconds);
    return server;
  }

  private void begin(Channel channel) {
    begin(channel, new Unsent());
  }

  /** Lets a client in, or has it sent away. On its event loop, before the channel is active. */
  void begin(Channel channel, Unsent unsent) {
    if (connections.size() >= connectionsMax) {
      channel.pipeline().addLast(Refusal.TOO_MANY);
      return;
    }
    if (localOnly && !isLocal(channel)) {
      channel.pipeline().addLast(Refusal.PROTECTED);
      return;
    }
    LoopMailbox mailbox = Objects.requireNonNull(mailboxOf.get(channel.eventLoop()));
    channel.pipeline().addLast(new Intake(this, mailbox, unsent));
  }

  /** The TCP port listened on; 0 for none. */
  public int port() {
    return listeners.port();
  }

  /** Name of the transport in use: {@code io_uring}, {@code epoll} or {@code nio}. */
  public String transportName() {
    return transport.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Whether clients that connect from now on must authenticate: see {@link Connection#restricted}.
   */
  public void restrictNewConnections(boolean restricted) {
    restrictNew = restricted;
  }

  /**
   * Whether clients that connect from now on from another machine are sent away (protected mode).
   * Those that are connected stay.
   */
  public void admitOnlyLocal(boolean only) {
    localOnly = only;
  }

  private static boolean isLocal(Channel channel) {
    return !(channel.remoteAddress() instanceof InetSocketAddress peer)
        || peer.getAddress().isLoopbackAddress();
  }

  /** For how long after a request threads may wait awake for the next: see {@link Polling}. */
  public void pollMicros(long micros) {
    // On one processor whoever is to send it does not run meanwhile.
    pollNanos =
        Runtime.getRuntime().availableProcessors() > 1 ? TimeUnit.MICROSECONDS.toNanos(micros) : 0;
  }

  /** Changes {@link NetworkOptions#outputPauseBytes}. */
  public void outputPauseBytes(long bytes) {
    outputPauseBytes = bytes;
  }

  /**
   * Lets the event loops see the replies sent since the last call. The executor calls it at the end
   * of each burst; it costs a look at each loop, and a system call only when that loop sleeps.
   */
  public void wakeLoops() {
    for (LoopMailbox mailbox : mailboxes) {
      mailbox.wake();
    }
  }

  /** Connections the sink was told of and not yet told the end of. */
  public int connectionCount() {
    return connections.size();
  }

  /** What clients sent and were sent since the start or {@link #resetStatistics}. */
  public Traffic traffic() {
    return wholeTraffic().minus(trafficBefore);
  }

  /** CONFIG RESETSTAT. The event loops own what they count: it stays, and is taken off. */
  public void resetStatistics() {
    trafficBefore = wholeTraffic();
  }

  private Traffic wholeTraffic() {
    Traffic whole = Traffic.NONE;
    for (LoopMailbox mailbox : mailboxes) {
      whole = whole.plus(mailbox.traffic());
    }
    return whole;
  }

  /** Batches that exist, free or in use; 0 after {@link #stop} once the executor gave all back. */
  public int batchesMapped() {
    int sum = 0;
    for (LoopMailbox mailbox : mailboxes) {
      sum += mailbox.batchesMapped();
    }
    return sum;
  }

  /**
   * Stops listening, without touching the connections there are.
   *
   * <p>{@link #stop} does this too.
   */
  public void stopListening() {
    listeners.stop();
    if (tls != null) {
      tls.listeners().stop();
    }
  }

  /**
   * Closes everything and ends the event loops. The sink still hears of each end, but what it
   * refuses from now on is dropped. Batches the executor holds it may give back later. Does nothing
   * when that is done, as after a {@link #start} that failed.
   */
  public void stop() {
    if (group.isShuttingDown()) {
      return;
    }
    stopListening();
    for (LoopMailbox mailbox : mailboxes) {
      mailbox.stopping();
    }
    for (Connection connection : connections) {
      connection.close();
    }
    if (tls != null) {
      tls.dropHandshakes();
    }
    for (LoopMailbox mailbox : mailboxes) {
      mailbox.loop.execute(mailbox::finish);
    }
    Future<?> _ =
        group.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
    if (tls != null) {
      tls.close();
    }
    for (LoopMailbox mailbox : mailboxes) {
      mailbox.drainAfterStop();
    }
  }

  Connection newConnection(Channel channel, LoopMailbox mailbox, Intake intake) {
    Connection connection =
        new Connection(
            lastId.incrementAndGet(), channel, listeners.unixName(), mailbox, intake, restrictNew);
    connections.add(connection);
    return connection;
  }

  void forget(Connection connection) {
    connections.remove(connection);
  }

  RequestLimits limits() {
    return limits;
  }

  RequestSink sink() {
    return sink;
  }

  long outputPauseBytes() {
    return outputPauseBytes;
  }
}
