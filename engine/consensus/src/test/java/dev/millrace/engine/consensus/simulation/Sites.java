package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.voter.VoterPlugin;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Info;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The nodes of one group and their voter, in a near site and perhaps a far one. */
final class Sites {
  private static final Duration NEAR = Duration.ofNanos(100_000);

  /** Covers a node's start, its sync and the first backoff of a slow follower. */
  private static final Duration RECOVERY = Layout.TIMEOUT.multipliedBy(30);

  /** The least time for which a restarted node waits for absent members, if its clock is fast. */
  static final Duration ROLL_CALL = Layout.TIMEOUT.multipliedBy(29);

  private static final double DRIFT_MAX = 0.03;

  final World world;
  final Layout layout;
  final List<Service> nodes = new ArrayList<>();
  private final Set<Service> far = new HashSet<>();
  final Service voter;
  final Promises promises;
  final ModelVoter register;
  private int installed;

  /** Starts the group, with a leader in the near site. */
  Sites(World world, Layout layout) throws Exception {
    this.world = world;
    this.layout = layout;
    world.trace(layout.toString());
    voter = new Service(world, "voter", Mode.VOTER, List.of());
    promises = new Promises(layout);
    register = new ModelVoter(world, promises::decided, addressOf(voter));
    voter.host.plugins(plugin -> plugin instanceof VoterPlugin ? register : plugin);
    voter.start();
    add(false);
    awaitWhole();
    for (int i = 2; i <= layout.nodes(); i++) {
      add(i == layout.nodes() && layout.distance().isPositive());
    }
    awaitWhole();
  }

  static String addressOf(Service node) {
    return node.host.address() + ":" + Host.PORT;
  }

  void add(boolean isFar) {
    Service node =
        new Service(world, (isFar ? "far" : "near") + ++installed, Mode.STANDALONE, List.of());
    nodes.add(node);
    promises.add(node);
    node.host.tapAccepted(
        socket -> isFrom(world.clients(), socket) ? promises.tapFor(node) : Tap.NONE);
    if (isFar) {
      far.add(node);
    }
    node.host.driftClock(world.random().nextDouble(-DRIFT_MAX, DRIFT_MAX));
    configure(node);
    repair(node);
  }

  void configure(Service node, String... overrides) {
    List<String> usual =
        layout.directives(addressOf(voter), isFar(node) ? "far site" : "near site");
    node.configure(Stream.concat(usual.stream(), Stream.of(overrides)).toList());
  }

  private static boolean isFrom(Host host, SimulatedSocket socket) {
    return socket.remote().getAddress().getHostAddress().equals(host.address());
  }

  /** Kills a node whose files are about to be removed or replaced. */
  void destroyData(Service node) {
    world.trace(node + " loses its data");
    node.kill();
    promises.beforeDataLoss(node);
  }

  boolean isFar(Service node) {
    return far.contains(node);
  }

  /** Ends all faults of a node and of its links. */
  void repair(Service node) {
    slowLinks(node, Duration.ZERO);
    routesOf(node).forEach(Route::resume);
    node.disk.device().repair();
    node.start();
    node.thaw();
  }

  void slowLinks(Service node, Duration extra) {
    peersOf(node)
        .forEach(peer ->
            world
                .route(node.host, peer.host)
                .delay(extra.plus(isFar(node) == isFar(peer) ? NEAR : layout.distance())));
  }

  /** The links to the other nodes and the voter. Clients have their own. */
  List<Route> routesOf(Service node) {
    return peersOf(node).map(peer -> world.route(node.host, peer.host)).toList();
  }

  Stream<Service> peersOf(Service node) {
    return Stream.concat(nodes.stream(), Stream.of(voter)).filter(peer -> peer != node);
  }

  Group group() {
    return Objects.requireNonNull(register.group());
  }

  boolean isMember(Service node) {
    return register.group() != null && group().members().containsValue(addressOf(node));
  }

  /** The node that the voters have elected last; any node if that one has been removed. */
  Service leader() {
    return nodes.stream()
        .filter(node -> addressOf(node).equals(group().leader().address()))
        .findFirst()
        .orElse(nodes.getFirst());
  }

  List<Service> followers() {
    Service leader = leader();
    return nodes.stream().filter(node -> node != leader).toList();
  }

  Service followerOtherThan(Service node) {
    return followers().stream().filter(other -> other != node).findFirst().orElseThrow();
  }

  void awaitLeader(Service node, String role) throws Exception {
    world.await(
        role + " leads", Episodes.FAILOVER, () -> info(node, "consensus_state").equals("leading"));
  }

  /** A field of {@code INFO consensus}; empty if the node does not reply. */
  static String info(Service node, String field) throws IOException {
    return node.call("INFO", "consensus") instanceof Reply.Text text
        ? Info.of(text).text(field)
        : "";
  }

  void awaitWhole() throws Exception {
    boolean lacksMember =
        register.group() != null
            && !nodes.stream().map(Volume::nameOf).toList().containsAll(group().members().keySet());
    world.await(
        "all nodes are in sync",
        lacksMember ? RECOVERY.plus(ROLL_CALL) : RECOVERY,
        () -> {
          // A shutdown may have ended only now.
          nodes.forEach(Service::start);
          boolean isWhole = nodes.stream().allMatch(this::isMember);
          for (Service node : nodes) {
            isWhole = isWhole && info(node, "consensus_in_sync").equals("1");
          }
          return isWhole && nodes.stream().allMatch(this::isMember);
        });
  }

  void awaitCount(int count) throws Exception {
    world.await(
        "the leader counts " + count + " nodes",
        Layout.TIMEOUT.multipliedBy(3),
        () -> info(leader(), "consensus_nodes").equals("" + count));
  }
}
