package dev.millrace.engine.simulation.machine;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.server.Server;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A simulated machine with an IP address and its own clocks. It runs one server at a time. */
public final class Host {
  public static final int PORT = 6379;

  private static final long START_MICROS =
      Instant.parse("2030-01-01T00:00:00Z").toEpochMilli() * 1000;
  private static final int EPHEMERAL_PORTS = 1 << 15;

  private final World world;
  private final String name;
  private String address;
  private final long uptimeNanos;
  private final Map<Integer, Long> connectNanos = new HashMap<>();
  private long clockErrorMicros;
  private double drift;
  private long driftSinceNanos;
  private long earlierDriftNanos;
  private int connections;
  private int connectionsAtStart;
  private StreamBounds bounds = new StreamBounds(16 << 10, 256L << 20, 4096, 1 << 20);
  private long autoRetentionBytesMin = Environment.SYSTEM.autoRetentionBytesMin();
  private long baseFirstSavingMin = Environment.SYSTEM.baseFirstSavingMin();
  private @Nullable Node node;
  private @Nullable SimulatedNetwork network;
  private UnaryOperator<Plugin> plugins = plugin -> plugin;
  private Consumer<Server> beforeStart = _ -> {};
  private Function<SimulatedSocket, Tap> taps = _ -> Tap.NONE;
  private Function<SimulatedSocket, Tap> openedTaps = _ -> Tap.NONE;

  Host(World world, String name, String address, long uptimeNanos) {
    this.world = world;
    this.name = name;
    this.address = address;
    this.uptimeNanos = uptimeNanos;
  }

  public String name() {
    return name;
  }

  public String address() {
    return address;
  }

  /** Changes the IP address. No server may be running. */
  public void moveTo(String next) {
    world.trace(name + " moves to " + next);
    address = next;
  }

  /**
   * Starts a server with {@code directory} as its data directory. Does not wait until the server is
   * ready.
   */
  public Node start(Path directory, String... directives) {
    List<String> lines = new ArrayList<>(Node.DEFAULTS);
    lines.add("dir " + directory);
    lines.addAll(List.of(directives));
    return start(
        directory.getFileSystem(),
        new ServerArguments(
            ServerArguments.Action.RUN, Mode.STANDALONE, null, false, String.join("\n", lines)));
  }

  Node start(FileSystem files, ServerArguments arguments) {
    if (node != null && node.isRunning()) {
      throw new IllegalStateException(name + " is running a server");
    }
    connectionsAtStart = connections;
    node = new Node(world, this, bounds, files, arguments);
    network = node.network;
    return node;
  }

  /** The latest server process, which may have ended. */
  Optional<Node> node() {
    return Optional.ofNullable(node);
  }

  /** Sets the replication stream's buffer sizes and limits, for servers started after this call. */
  public void bounds(StreamBounds next) {
    bounds = next;
  }

  /** Replaces the 1 GB of {@code aof-retention-size auto}. */
  public void autoRetentionBytesMin(long bytes) {
    autoRetentionBytesMin = bytes;
  }

  long autoRetentionBytesMin() {
    return autoRetentionBytesMin;
  }

  /** Replaces the 32 MB that a base must save to come first. */
  public void baseFirstSavingMin(long bytes) {
    baseFirstSavingMin = bytes;
  }

  long baseFirstSavingMin() {
    return baseFirstSavingMin;
  }

  /** Adds a listener that is called with each new server before any of its threads runs. */
  public void beforeStart(Consumer<Server> listener) {
    beforeStart = beforeStart.andThen(listener);
  }

  /** Sets the source of a {@link Tap} for each connection to this host's server. */
  public void tapAccepted(Function<SimulatedSocket, Tap> source) {
    taps = source;
  }

  /** Sets the source of a {@link Tap} for each connection that this host opens. */
  public void tapOpened(Function<SimulatedSocket, Tap> source) {
    openedTaps = source;
  }

  /** Sets a function that may replace each plugin of the class path when a server starts. */
  public void plugins(UnaryOperator<Plugin> substitute) {
    plugins = substitute;
  }

  Plugin substituteFor(Plugin plugin) {
    return plugins.apply(plugin);
  }

  Tap tapFor(SimulatedSocket accepted) {
    return taps.apply(accepted);
  }

  Tap tapForOpened(SimulatedSocket opened) {
    return openedTaps.apply(opened);
  }

  void starting(Server server) {
    beforeStart.accept(server);
  }

  /** Steps the wall clock forwards or backwards. */
  public void jumpClock(Duration by) {
    clockErrorMicros += by.toNanos() / 1000;
  }

  /** From now on, both clocks gain {@code share} of the true time, or lose it if it is negative. */
  public void driftClock(double share) {
    earlierDriftNanos = elapsedNanos() - world.nanos();
    driftSinceNanos = world.nanos();
    drift = share;
  }

  private long elapsedNanos() {
    return world.nanos() + earlierDriftNanos + (long) ((world.nanos() - driftSinceNanos) * drift);
  }

  /** Returns the true length of a wait that this host's clock measures as {@code nanos}. */
  long trueNanos(long nanos) {
    return drift == 0 ? nanos : (long) Math.ceil(nanos / (1 + drift));
  }

  public long currentTimeMillis() {
    return currentTimeMicros() / 1000;
  }

  long currentTimeMicros() {
    return START_MICROS + clockErrorMicros + elapsedNanos() / 1000;
  }

  long nanoTime() {
    return uptimeNanos + elapsedNanos();
  }

  /** Returns the sockets of the most recently started server, or null if no server was started. */
  @Nullable SimulatedNetwork network() {
    return network;
  }

  void network(SimulatedNetwork ofNewProcess) {
    network = ofNewProcess;
  }

  /**
   * Returns whether this host's server has restarted since it opened a connection.
   *
   * @param port the source port of that connection
   */
  public boolean isPortOfEarlierServer(int port) {
    return port - EPHEMERAL_PORTS < connectionsAtStart;
  }

  /** When this host opened the connection with this source port, in the world's time. */
  public long connectNanos(int port) {
    return Objects.requireNonNull(connectNanos.get(port));
  }

  InetSocketAddress ephemeralPort() {
    int port = EPHEMERAL_PORTS + connections++ % EPHEMERAL_PORTS;
    connectNanos.put(port, world.nanos());
    return new InetSocketAddress(InetAddress.ofLiteral(address), port);
  }

  @Override
  public String toString() {
    return name;
  }
}
