package dev.millrace.engine.simulation.life;

import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Info;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** The servers that hold the data: which of them are present, and in which roles. */
final class Nodes {
  private static final List<String> DIRECTIVES =
      List.of(
          "databases 1",
          "enable-debug-command yes",
          "aof-segment-size 8kb",
          "auto-aof-rewrite-min-size 32kb",
          "repl-backlog-size 16kb",
          "repl-ping-replica-period 1",
          "repl-timeout 5");

  /** Stands for the 1 GB of the default retention. */
  static final int AUTO_RETENTION_BYTES = 128 << 10;

  private final World world;
  private final Operator operator;
  private final Deployment deployment;
  private final Map<Service, List<String>> directives = new LinkedHashMap<>();
  private final List<Service> present = new ArrayList<>();
  private Service master;

  /** Starts the deployment. */
  Nodes(World world, Deployment deployment, Plan plan, List<Observer> observers) throws Exception {
    this.world = world;
    this.deployment = deployment;
    operator = new Operator(world);
    plan.nodes().forEach(persistence -> install(persistence, plan, observers));
    master = present.getFirst();
    start(master);
    deployment.create(master);
    for (Service replica : replicas()) {
      start(replica);
      deployment.add(replica, master);
    }
    settle();
  }

  private void install(Plan.Persistence persistence, Plan plan, List<Observer> observers) {
    List<String> lines = new ArrayList<>(DIRECTIVES);
    lines.add("appendonly " + (persistence == Plan.Persistence.AOF ? "yes" : "no"));
    lines.add("aof-retention-size " + (plan.hasDefaultRetention() ? "auto" : "32kb"));
    if (persistence == Plan.Persistence.AOF) {
      observers.forEach(observer -> lines.addAll(observer.directives()));
    }
    lines.addAll(deployment.directives());
    Service node = new Service(world, "n" + (present.size() + 1), Mode.STANDALONE, lines);
    node.host.autoRetentionBytesMin(AUTO_RETENTION_BYTES);
    node.host.baseFirstSavingMin(AUTO_RETENTION_BYTES / 32);
    directives.put(node, lines);
    present.add(node);
  }

  List<Service> present() {
    return List.copyOf(present);
  }

  List<Service> away() {
    return directives.keySet().stream().filter(node -> !present.contains(node)).toList();
  }

  /** The master at the last {@link #settle}. */
  Service master() {
    return master;
  }

  List<Service> replicas() {
    return otherThan(master);
  }

  List<Service> otherThan(Service node) {
    return present.stream().filter(other -> other != node).toList();
  }

  void leave(Service node) {
    present.remove(node);
  }

  void rejoin(Service node) throws Exception {
    start(node);
    present.add(node);
    deployment.assignRoles(master, replicas());
  }

  void start(Service server) throws Exception {
    server.start();
    operator.await(server + " is ready", server::isReady);
  }

  void stop(Service server) throws Exception {
    server.terminate();
    operator.await(server + " exits", () -> !server.isRunning());
    InvariantViolation.unless(
        server.node().exitStatus().equals(OptionalInt.of(0)), "%s has not stopped cleanly", server);
  }

  /** Replaces a replica with a new installation on the same host. */
  void replace(Service replica) throws Exception {
    replica.wipe();
    replica.disk.format("etc");
    replica.configure(directives.getOrDefault(replica, List.of()));
    start(replica);
    deployment.add(replica, master);
  }

  /** The links to the arbiters and the other present nodes. Clients have their own. */
  List<Route> routesOf(Service node) {
    return Stream.concat(deployment.arbiters().stream(), otherThan(node).stream())
        .map(peer -> world.route(node.host, peer.host))
        .toList();
  }

  /** Waits until there is one master, and every other present node has all of its writes. */
  void settle() throws Exception {
    try {
      operator.await("one master, whose replicas have caught up", this::isSettled);
    } catch (AssertionError timeout) {
      throw new AssertionError(timeout.getMessage() + describe(), timeout);
    }
  }

  private boolean isSettled() throws Exception {
    for (Service node : present) {
      Info info = Operator.info(node, "replication");
      if (info.isMaster()) {
        boolean isSettled = isFollowed(node, info) && deployment.agreesOn(node, otherThan(node));
        if (isSettled && node != master) {
          world.trace("the master is now " + node);
          master = node;
        }
        return isSettled;
      }
    }
    return false;
  }

  private boolean isFollowed(Service node, Info ofNode) throws IOException {
    for (Service replica : otherThan(node)) {
      Info info = Operator.info(replica, "replication");
      if (!info.isLinkUp()
          || !info.is("master_host", node.host.address())
          || !info.is("master_replid", ofNode.text("master_replid"))
          || info.offset() < ofNode.offset()) {
        return false;
      }
    }
    return true;
  }

  private String describe() throws IOException {
    StringBuilder text = new StringBuilder();
    for (Service node : present) {
      text.append("\n  ").append(node).append(':');
      Info info = Operator.info(node, "replication");
      Stream.of("role", "master_host", "master_link_status", "master_link_down_reason")
          .forEach(field -> text.append(' ').append(info.text(field)));
    }
    return text.toString();
  }

  boolean hasAof(Service node) {
    return directives.getOrDefault(node, List.of()).stream()
        .filter(line -> line.startsWith("appendonly "))
        .toList()
        .getLast()
        .endsWith("yes");
  }

  /** Whether the master lists the node as able to resume, with room for the PINGs until then. */
  boolean isShownAsCovered(Service node) throws IOException {
    return covers(Operator.info(master, "replication"), node);
  }

  static boolean covers(Info info, Service node) {
    return info.absent(node.host.address())
        .filter(line -> line.number("left_bytes") >= 1000)
        .isPresent();
  }

  /** How many full syncs the other present nodes have served since they started. */
  long fullSyncsBeside(Service replica) throws IOException {
    long count = 0;
    for (Service node : otherThan(replica)) {
      count += Operator.info(node, "stats").number("sync_full");
    }
    return count;
  }
}
