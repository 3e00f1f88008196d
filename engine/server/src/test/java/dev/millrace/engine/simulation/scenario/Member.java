package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.EVICTS_ANY_KEY;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.FORCED_SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.IO_ERRORS;
import static dev.millrace.engine.simulation.scenario.Event.LOST_HISTORY;
import static dev.millrace.engine.simulation.scenario.Event.LOST_TAIL;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RENEWAL;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Node;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One server of a simulated deployment, with its own host and disk. The server is restarted
 * whenever it exits.
 */
final class Member {
  static final String PORT = Integer.toString(Host.PORT);
  static final String AOF_DIRECTORY = "/data/appendonlydir";

  private static final String DIRECTORY = "data";
  private static final String READY = "Ready to accept connections";
  private static final int KILLED_BY_SIGTERM = 143;

  private static final long DISK_BYTES = 8L << 30;

  private static final long BASE_FIRST_SAVING_BYTES = 2 << 10;
  private static final Duration POLL = Duration.ofMillis(50);

  /**
   * How long the server may take to rewrite its ledger (the AOF's metadata) after a fault. The
   * server retries after 10 s, so this value is slightly longer.
   */
  private static final Duration LEDGER_RETRY = Duration.ofSeconds(12);

  /**
   * How long the server may take to record its startup in the ledger (the AOF's metadata). The
   * server writes that record in the background.
   */
  private static final Duration LEDGER_START = Duration.ofMillis(100);

  /**
   * How a server process ended. Listeners may be called more than once for the same process. For
   * example, they get FAILURE when it crashes, and then POWER_CUT or WIPE if the disk loses power
   * or is erased while the server is down.
   */
  enum End {
    CLEAN_EXIT,
    FAILURE,
    POWER_CUT,
    WIPE
  }

  final Host host;
  final SimulatedDisk disk;
  final Settings settings;
  final Events events;
  final AofIdentity aof;
  private final String name;
  private final World world;
  private final Draw draw;
  private final List<Consumer<End>> endListeners = new ArrayList<>();
  private final List<Consumer<String>> logListeners = new ArrayList<>();
  private @Nullable String masterAddress;
  private @Nullable Node node;
  private long startedNanos;
  private boolean startedWithCompleteAof;
  private boolean startedAfterCleanExit;
  private boolean isIsolated;

  Member(World world, String name, Settings settings, Draw draw) {
    this.world = world;
    this.name = name;
    this.settings = settings;
    this.draw = draw;
    host = world.host(name);
    host.bounds(
        new StreamBounds(
            1 << draw.between(12, 15),
            draw.oneIn(4) ? 1 << 20 : 256 << 20,
            draw.oneIn(4) ? 64 : 4096,
            draw.oneIn(4) ? 1 << 20 : draw.logUniform(2 << 10, 16 << 10)));
    host.baseFirstSavingMin(BASE_FIRST_SAVING_BYTES);
    events = new Events(world);
    disk =
        new SimulatedDisk(
            new Device(draw.random().split(), this::sleepNanos),
            host::currentTimeMillis,
            DISK_BYTES);
    aof = new AofIdentity(this);
    events.begin(DOWN);
    recordSettings();
    wipe();
  }

  /**
   * Records an {@link Event} for each setting that weakens the server's guarantees. For example,
   * {@code appendonly no} records NO_AOF. Call this method after each change to the settings.
   */
  void recordSettings() {
    if (settings.is("appendonly", "no")) {
      events.begin(NO_AOF);
    }
    if (!settings.is("maxmemory", "0") && settings.get("maxmemory-policy").startsWith("allkeys")) {
      events.mark(EVICTS_ANY_KEY);
    }
  }

  private void sleepNanos(long nanos) {
    world.sleep(Duration.ofNanos(nanos));
  }

  String address() {
    return host.address();
  }

  /** The address of the configured master, or null if this member is the master. */
  @Nullable String masterAddress() {
    return masterAddress;
  }

  void masterAddress(@Nullable String address) {
    masterAddress = address;
  }

  long startedNanos() {
    return startedNanos;
  }

  boolean isRunning() {
    return node != null && node.isRunning();
  }

  void onEnd(Consumer<End> listener) {
    endListeners.add(listener);
  }

  /** Adds a listener that is called each time the server starts, before any server thread runs. */
  void onServer(Consumer<Insight> listener) {
    host.beforeStart(server -> listener.accept(new Insight(server)));
  }

  void onLogLine(Consumer<String> listener) {
    logListeners.add(listener);
  }

  /** Restarts the server whenever it exits, like a service manager. Never returns. */
  void supervise() {
    while (true) {
      start();
      while (isRunning()) {
        world.sleep(POLL);
      }
      checkExit(Objects.requireNonNull(node).exitStatus().orElse(0));
      if (draw.oneIn(2) && disk.evictPageCache()) {
        trace("loses the pages that a failed fsync has dropped");
        lostUnsyncedData();
      }
      world.sleep(draw.millis(10, 2000));
    }
  }

  private void start() {
    List<String> lines = settings.lines();
    lines.add("repl-skip-replay " + (world.seed() % 3 == 0 ? "always" : "auto"));
    if (isIsolated) {
      lines.add("replicaof " + address() + " 1");
    } else if (masterAddress != null) {
      lines.add("replicaof " + masterAddress + " " + PORT);
    }

    trace("starts" + (masterAddress == null ? "" : " as a replica of " + masterAddress));
    if (events.isOngoing(NO_AOF)) {
      events.mark(LOST_HISTORY);
    }
    FileSystem files = disk.mount();
    startedNanos = world.nanos();
    AofFiles found = AofFiles.of(this);
    startedWithCompleteAof = found.hasManifest() && !found.isBeingReplaced();
    startedAfterCleanExit = node != null && node.exitStatus().equals(OptionalInt.of(0));
    Node started = host.start(files.getPath("/" + DIRECTORY), lines.toArray(String[]::new));
    node = started;
    started.onLogLine(this::logged);
    started.onEnd(() -> ended(started, files));
  }

  private void logged(String line) {
    if (line.contains(READY)) {
      events.end(DOWN);
    } else if (line.contains("started a new AOF")) {
      events.mark(RENEWAL);
    }
    logListeners.forEach(listener -> listener.accept(line));
  }

  private void ended(Node process, FileSystem files) {
    try {
      files.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    events.begin(DOWN);
    if (events.within(LEDGER_RETRY, TIGHT_DISK, FILE_REMOVED, NO_AOF)
        || events.since(startedNanos, FAILING_DISK)) {
      events.mark(LOST_HISTORY);
    }
    if (startedAfterCleanExit
        && process.exitStatus().orElse(1) != 0
        && world.nanos() - startedNanos < LEDGER_START.toNanos()) {
      // The server got a new replication ID at startup, and may have died before saving it. The
      // AOF's metadata then still shows the previous clean exit, so the new ID is lost.
      events.mark(LOST_HISTORY);
    }
    if (events.within(Duration.ofSeconds(2), HUNG_DISK, SLOW_DISK)) {
      events.mark(LOST_TAIL);
    }
    End end = process.exitStatus().equals(OptionalInt.of(0)) ? End.CLEAN_EXIT : End.FAILURE;
    if (end == End.CLEAN_EXIT
        && hadBeenReady()
        && !events.since(startedNanos, FORCED_SHUTDOWN, NO_AOF)) {
      // Before a clean exit, the server repairs an AOF that has missing or corrupt files. So any
      // such fault is now over.
      events.end(FILE_REMOVED);
    }
    endListeners.forEach(listener -> listener.accept(end));
  }

  /**
   * Returns whether this is a delayed replica that had an I/O error on its AOF. Such a replica
   * recovers only when it is restarted.
   */
  boolean needsRestart() {
    return settings.isDelayed() && events.since(startedNanos, IO_ERRORS);
  }

  boolean hadBeenReady() {
    return hasLogged(READY);
  }

  boolean hasLogged(String text) {
    return node != null && node.log().stream().anyMatch(line -> line.contains(text));
  }

  private void checkExit(int status) {
    if (status == 0
        || status == KILLED_BY_SIGTERM
        || events.since(startedNanos, FAILING_DISK, FORCED_SHUTDOWN)) {
      return;
    }
    if (hadBeenReady()) {
      require(
          events.since(startedNanos, TIGHT_DISK, FILE_REMOVED),
          "exited with status " + status + " on a healthy disk");
    } else if (hasLogged("appendonly no would ignore")) {
      // The setting was changed while the server was down, or it died before it could mark its AOF.
      require(events.isOngoing(NO_AOF), "refuses to ignore an AOF that it should load");
      trace("has its AOF moved away");
      disk.remove("/" + DIRECTORY, "appendonlydir");
    } else if (events.since(startedNanos, FILE_REMOVED)) {
      wipe();
    } else {
      // The server failed to start. A full disk excuses that only if the server had to write a new
      // AOF, or to finish an interrupted replacement of its AOF.
      boolean isNew = hasLogged("dump.rdb") || !startedWithCompleteAof;
      require(isNew && events.since(startedNanos, TIGHT_DISK), "does not start");
    }
  }

  /**
   * From now on, restarts the server as a replica of a nonexistent master. Nothing can then change
   * the dataset that the server loads from disk.
   */
  void isolate() {
    isIsolated = true;
  }

  void kill() {
    if (node != null && node.isRunning()) {
      node.crash();
    }
  }

  void terminate() {
    if (node != null && node.isRunning()) {
      node.terminate();
    }
  }

  void cutPower() {
    kill();
    disk.cutPower(draw.random());
    lostUnsyncedData();
  }

  private void lostUnsyncedData() {
    if (startedAfterCleanExit) {
      // The server started after a clean exit, and then got a new replication ID. That ID may not
      // have been fsynced to the AOF's metadata, so a power failure can lose it.
      events.mark(LOST_HISTORY);
    }
    events.mark(LOST_TAIL);
    endListeners.forEach(listener -> listener.accept(End.POWER_CUT));
  }

  /** Kills the server and erases its data directory. */
  void wipe() {
    kill();
    trace("gets an empty directory");
    disk.format(DIRECTORY);
    events.end(FILE_REMOVED);
    events.mark(LOST_HISTORY);
    endListeners.forEach(listener -> listener.accept(End.WIPE));
  }

  /** The latest process, which may have ended. */
  Node node() {
    return Objects.requireNonNull(node);
  }

  RespClient connect() throws IOException {
    return world.connect(host);
  }

  /** Runs one command; a broken connection is returned as an error. */
  Reply call(String... command) {
    try (RespClient client = connect()) {
      return client.call(command);
    } catch (IOException e) {
      return new Reply.Failure("DISCONNECTED");
    }
  }

  /**
   * Retries a configuration command until it succeeds or the server restarts. A restarted server no
   * longer needs the command, because its configuration file already contains the change.
   */
  void callWithRetry(String... command) {
    callWithRetry(() -> {}, command);
  }

  /**
   * Retries a command until it succeeds or the server restarts, running {@code onError} after each
   * error.
   */
  void callWithRetry(Runnable onError, String... command) {
    long startNanos = world.nanos();
    while (isRunning()
        && startedNanos <= startNanos
        && call(command) instanceof Reply.Failure refusal) {
      require(
          world.nanos() - startNanos < Duration.ofMinutes(2).toNanos(),
          "keeps refusing " + List.of(command) + ": " + refusal);
      onError.run();
      world.sleep(POLL);
    }
  }

  Optional<Info> info() {
    try {
      return Optional.of(Info.of(call(Info.COMMAND)));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  void trace(String what) {
    world.trace(name + " " + what);
  }

  /** Fails the run if the invariant does not hold. */
  void require(boolean holds, String failure) {
    if (!holds) {
      throw new AssertionError(name + " " + failure);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
