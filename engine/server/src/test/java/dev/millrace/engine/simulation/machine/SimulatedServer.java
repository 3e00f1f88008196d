package dev.millrace.engine.simulation.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server with its own host and disk, for a {@link Simulated} test. It behaves like {@code
 * LiveServer}, but starts in milliseconds, and waiting for it costs no real time.
 */
public final class SimulatedServer implements Peer, AutoCloseable {
  /** An IP address at which no server answers. */
  public static final String NOWHERE = "10.0.9.9";

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String DIRECTORY = "/data";

  public final Host host;
  public final SimulatedDisk disk;
  private final World world = World.current();
  private final List<String> directives;
  private final Path directory;
  private final List<Node> runs = new ArrayList<>();
  private @Nullable RespClient client;

  private SimulatedServer(long diskBytes, List<String> directives) {
    this.directives = directives;
    host = world.host();
    Device device =
        new Device(world.random().split(), nanos -> world.sleep(Duration.ofNanos(nanos)));
    disk = new SimulatedDisk(device, host::currentTimeMillis, diskBytes);
    disk.format(DIRECTORY.substring(1));
    directory = disk.mount().getPath(DIRECTORY);
  }

  /**
   * Starts a server and waits until it is ready. Each directive is one line of a configuration
   * file.
   */
  public static SimulatedServer start(String... directives) {
    return startWithDisk(1L << 30, directives);
  }

  /** As {@link #start}, with a disk of this size. */
  public static SimulatedServer startWithDisk(long diskBytes, String... directives) {
    SimulatedServer server = new SimulatedServer(diskBytes, List.of(directives));
    server.restart();
    return server;
  }

  /** Waits until the condition holds. Fails after one minute of virtual time. */
  public static void eventually(World.Condition condition) {
    try {
      World.current().await("the test's condition", TIMEOUT, condition);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  public static void sleepMillis(long millis) {
    World.current().sleep(Duration.ofMillis(millis));
  }

  /** Restarts the server with {@code more} appended to its original directives. */
  public void restart(String... more) {
    Node node = launch(more);
    eventually(() -> node.log().stream().anyMatch(line -> line.contains("Ready to accept")));
  }

  /** As {@link #restart}, for a start that must fail. Returns its server log. */
  public String refusedRestart(String... more) {
    Node node = launch(more);
    eventually(() -> !node.isRunning());
    return String.join("\n", node.log());
  }

  /** As {@link #restart}, but returns at once. */
  public Node launch(String... more) {
    FileSystem files = disk.mount();
    Stream<String> all =
        Stream.of(List.of("enable-debug-command yes"), directives, List.of(more))
            .flatMap(List::stream);
    Node node = host.start(files.getPath(DIRECTORY), all.toArray(String[]::new));
    node.onEnd(() -> unmount(files));
    runs.add(node);
    client = null;
    return node;
  }

  private static void unmount(FileSystem files) {
    try {
      files.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the {@code replicaof} directive that points to this server. */
  public String replicaOf() {
    return "replicaof " + host.address() + " " + port();
  }

  /** Makes this server a replica of {@code master} and waits until the link is up. */
  public void follow(SimulatedServer master) {
    beginToFollow(master.address());
    awaitLink();
  }

  /** Makes this server a replica of the one at this IP address, and returns at once. */
  public void beginToFollow(String address) {
    assertThat(client().text("REPLICAOF", address, Host.PORT)).startsWith("OK");
  }

  public void awaitLink() {
    eventually(this::isLinkUp);
  }

  /** Waits until this replica's link is up and its offset equals the master's. */
  public void awaitOffset(SimulatedServer master) {
    eventually(
        () -> isLinkUp() && infoNumber("replication", "slave_repl_offset") == master.offset());
  }

  /** As {@link #awaitOffset}, and then compares the datasets. */
  public void awaitEqual(SimulatedServer master) {
    awaitOffset(master);
    assertThat(digest()).isEqualTo(master.digest());
  }

  private boolean isLinkUp() {
    return infoField("replication", "master_link_status").equals("up");
  }

  public String address() {
    return host.address();
  }

  @Override
  public int port() {
    return Host.PORT;
  }

  @Override
  public RespClient client() {
    if (client == null) {
      client = connect();
    }
    return client;
  }

  public Route routeTo(SimulatedServer other) {
    return world.route(host, other.host);
  }

  public RespClient connect() {
    try {
      return RespClient.over(world.socketTo(host));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Sends a write on a connection of its own. Returns the raw reply, or an empty string if there is
   * none within a second, because the disk does not take the write.
   */
  public String tryWrite(Object... arguments) {
    try (RespClient writer = connect()) {
      writer.send(arguments);
      for (int millis = 0; millis < 1000 && !writer.hasInput(); millis++) {
        sleepMillis(1);
      }
      return writer.hasInput() ? writer.readWire() : "";
    }
  }

  /** The concatenated server logs of all runs of this server. */
  @Override
  public String log() {
    return runs.stream().flatMap(run -> run.log().stream()).collect(Collectors.joining("\n"));
  }

  public Path directory() {
    return directory;
  }

  public Path logDirectory() {
    return directory.resolve("appendonlydir");
  }

  /** The most memory that the latest run has had mapped at once. */
  public long mappedBytesMax() {
    return runs.getLast().mappedBytesMax();
  }

  /** The inside of the latest run. */
  public Insight insight() {
    return new Insight(runs.getLast().server().orElseThrow());
  }

  public boolean isAlive() {
    return runs.getLast().isRunning();
  }

  public void kill() {
    runs.getLast().crash();
  }

  /** Sends SIGTERM and returns at once. */
  public void terminate() {
    runs.getLast().terminate();
  }

  public int awaitExitStatus() {
    eventually(() -> !isAlive());
    return runs.getLast().exitStatus().orElseThrow();
  }

  /** Waits for an exit with status 0. */
  public void awaitCleanExit() {
    if (awaitExitStatus() != 0) {
      throw new AssertionError(host + " exited with status " + awaitExitStatus());
    }
  }

  public void stop() {
    terminate();
    awaitCleanExit();
  }

  /**
   * Checks that the server passes its {@link Audit} and can stop cleanly. A server that is not
   * closed ends with its world.
   */
  @Override
  public void close() {
    runs.getLast().auditExpiry();
    runs.getLast().auditResources();
    stop();
  }
}
