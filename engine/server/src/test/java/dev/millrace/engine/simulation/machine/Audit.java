package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.server.HousekeepingInsight;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.server.ResourceInsight;
import dev.millrace.engine.server.Server;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * What every simulated server is checked for, whatever its scenario: leaks, false timeouts and late
 * expiry. The methods that wait must be called on a simulated thread.
 */
final class Audit {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(20);
  private static final Duration SLOW_POLL = Duration.ofSeconds(2);

  private static final String PIN = "a pin at .*";
  private static final String SEGMENT = ".*/stream-\\d+\\.aof(\\.zst)?";

  /** What a server at rest may keep: one of each. */
  private static final List<String> KEPT =
      List.of(
          ".*dir\\.lock",
          ".*dir-replicas\\.lock",
          ".*\\.conf\\.lock",
          ".*/ledger/g-\\d+/records",
          ".*/temp-partial-.*",
          // The change stream keeps its snapshot for ten minutes.
          ".*/temp-change-stream-.*",
          SEGMENT);

  private final World world;
  private final Node node;
  private final Host host;
  private final Program program;
  private final SimulatedDisk disk;
  private final Config config;
  private final ResourceInsight resources;
  private final ExpiryWatch expiry;

  /** Call before the server starts. */
  Audit(World world, Node node, Server server, Config config) {
    this.world = world;
    this.node = node;
    this.config = config;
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
        "does not finish its expiry",
        () -> expiry.isCleared(inspection) ? List.of() : List.of("inspection " + inspection));
  }

  /**
   * Takes the server off the network for good. Nothing is then left for which it could need a
   * resource, so it must give back all but its journal's, without the help of a shutdown.
   */
  void awaitRest() {
    endFaults();
    config.persistence.snapshotMaxRate.value(0);
    node.network.unplug();
    awaitNone("has no connection left, and does not give back", this::leftAtRest);
    awaitNone("has no connection left, and remembers", SLOW_POLL, resources::departedPeers);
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

  /** Batches and blocks count as mapped memory. A pin of an AOF that is closed keeps nothing. */
  private List<String> leftAfterStop() {
    List<String> found = descriptors();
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

  private List<String> leftAtRest() {
    List<String> kept = new ArrayList<>(KEPT);
    if (resources.isReplica() && program.hasThread("delayed-read")) {
      kept.addAll(List.of(PIN, SEGMENT));
    }
    if (program.hasThread("consensus-reads")) {
      // A follower finds out that this connection is broken when it has the next read to confirm.
      kept.add("the socket to .*");
    }
    List<String> found = descriptors();
    found.addAll(resources.inUse());
    resources.pins().forEach(pin -> found.add("a pin at offset " + pin.offset()));
    for (String pattern : kept) {
      found.stream().filter(each -> each.matches(pattern)).findFirst().ifPresent(found::remove);
    }
    return found;
  }

  private List<String> descriptors() {
    List<String> found = new ArrayList<>();
    node.network.openSockets().forEach(socket -> found.add("the socket to " + socket.remote()));
    disk.pathsOpenIn(node.files).forEach(path -> found.add("the open file " + path));
    return found;
  }

  private void awaitNone(String failure, Supplier<List<String>> findings) {
    awaitNone(failure, POLL, findings);
  }

  private void awaitNone(String failure, Duration poll, Supplier<List<String>> findings) {
    long deadlineNanos = world.nanos() + PATIENCE.toNanos();
    while (node.isRunning() && !findings.get().isEmpty()) {
      if (world.nanos() > deadlineNanos) {
        throw new AssertionError(host + " " + failure + ": " + findings.get());
      }
      world.sleep(poll);
    }
  }
}
