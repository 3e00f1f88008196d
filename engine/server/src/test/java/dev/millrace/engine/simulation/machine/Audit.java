package dev.millrace.engine.simulation.machine;

import java.util.stream.Stream;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.server.HousekeepingInsight;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.server.ResourceInsight;
import dev.millrace.engine.server.Server;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * What every simulated server is checked for, whatever its scenario: leaks, false timeouts and late
 * expiry. The methods that wait must be called on a simulated thread.
 */
final class Audit {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(20);

  /** The files that a server at rest keeps open. Each may match only one. */
  private static final List<Pattern> KEPT_OPEN =
      Stream.of("dir\\.lock$", "dir-replicas\\.lock$", "/stream-\\d+\\.aof$", "/ledger/g-\\d+/records$").map(Pattern::compile).toList();

  private final World world;
  private final Node node;
  private final Host host;
  private final Program program;
  private final SimulatedDisk disk;
  private final ResourceInsight resources;
  private final ExpiryWatch expiry;

  /** Call before the server starts. */
  Audit(World world, Node node, Server server, Config config) {
    this.world = world;
    this.node = node;
    host = node.host;
    program = node.program;
    disk = SimulatedDisk.of(node.files);
    resources = new ResourceInsight(server);
    HousekeepingInsight housekeeping = new HousekeepingInsight(server);
    expiry = new ExpiryWatch(world, host, housekeeping);
    TimeoutWatch timeouts = new TimeoutWatch(world, host, node.network, config);
    node.onLogLine(timeouts::logged);
    housekeeping.onIdleTimeout(timeouts::closedAsIdle);
    new Insight(server)
        .afterRound(() -> {
          timeouts.roundEnded();
          expiry.roundEnded();
        });
  }

  /** Waits until all that has expired by now is deleted, or {@link ExpiryWatch} objects. */
  void awaitExpiry() {
    endFaults();
    long inspection = expiry.inspectSoon();
    awaitNone(
        "does not get to its expired keys",
        () -> expiry.isCleared(inspection) ? List.of() : List.of("no round has ended"));
  }

  /**
   * Takes the server off the network for good. Nothing is then left for which it could need a
   * resource, so it must give back all but its journal's, without the help of a shutdown.
   */
  void awaitRest() {
    endFaults();
    node.network.unplug();
    awaitNone("has no connection left, and does not give back", () -> inUse(KEPT_OPEN));
  }

  /**
   * Call when the server has stopped, before its process ends. An embedded server's process lives
   * on, so nothing may be left. A thread that was only told to end gets the time that it needs.
   */
  void stopped() {
    awaitNone(
        "has stopped, and does not give back",
        () -> disk.device().isPrompt() ? leftAfterStop() : List.of());
  }

  private List<String> leftAfterStop() {
    List<String> found = inUse(List.of());
    if (program.mappedBytes() != 0) {
      found.add("mapped bytes: " + program.mappedBytes());
    }
    return found;
  }

  private void endFaults() {
    node.thaw();
    disk.device().repair();
    disk.freeForeignSpace();
  }

  private List<String> inUse(List<Pattern> keptOpen) {
    List<String> found = new ArrayList<>(resources.inUse());
    node.network.openSockets().forEach(socket -> found.add("the socket to " + socket.remote()));
    Set<Pattern> unused = new HashSet<>(keptOpen);
    for (String path : disk.pathsOpenIn(node.files)) {
      if (keptOpen.stream().noneMatch(kept -> kept.matcher(path).find() && unused.remove(kept))) {
        found.add("the open file " + path);
      }
    }
    return found;
  }

  private void awaitNone(String failure, Supplier<List<String>> findings) {
    long deadlineNanos = world.nanos() + PATIENCE.toNanos();
    while (node.isRunning() && !findings.get().isEmpty()) {
      if (world.nanos() > deadlineNanos) {
        throw new AssertionError(host + " " + failure + ": " + findings.get());
      }
      world.sleep(POLL);
    }
  }
}
