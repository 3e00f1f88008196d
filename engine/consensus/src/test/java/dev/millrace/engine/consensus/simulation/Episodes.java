package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.Trace;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.io.EOFException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * What happens to a group, and what must follow from it. Each episode begins and ends with all
 * nodes in sync.
 */
final class Episodes {
  /**
   * Two timeouts to notice a hung disk, one for the lease, and one for a distant node's handshake;
   * the rest is the clients' pause.
   */
  static final Duration FAILOVER = Layout.TIMEOUT.multipliedBy(6);

  /** The time in which a slow follower is dismissed, if it is. */
  private static final Duration VERDICT = Duration.ofSeconds(7);

  enum Slowness {
    DISK,
    EXECUTOR,
    LINK
  }

  enum Failure {
    KILL,
    POWER_CUT,
    SHUTDOWN,
    FREEZE,
    PARTITION,
    SENDS_NOTHING,
    RECEIVES_NOTHING,
    HUNG_DISK
  }

  final Sites sites;
  private final World world;
  private final Layout layout;
  final Draw draw;
  final Users users;

  Episodes(World world, Layout layout) throws Exception {
    this.world = world;
    this.layout = layout;
    draw = new Draw(world.random().split());
    sites = new Sites(world, layout);
    users = new Users(sites, draw.split());
  }

  /** Plays one or two random episodes on a random layout. */
  static Trace run(long seed) {
    return World.run(
        seed,
        world -> {
          Episodes episodes = new Episodes(world, Layout.of(new Draw(world.random())));
          for (int left = episodes.draw.between(1, 2); left > 0; left--) {
            episodes.playAny();
          }
        });
  }

  private void playAny() throws Exception {
    switch (draw.between(0, 11)) {
      case 0, 1 -> loseNode(draw.oneIn(2) ? sites.leader() : draw.of(sites.nodes), anyFailure());
      case 2 -> replace(draw.of(sites.nodes));
      case 3 -> slowDown(draw.of(sites.followers()), draw.of(List.of(Slowness.values())));
      case 4 -> loseAllBut(sites.nodes.getLast());
      case 5 -> handOver(draw.of(sites.followers()));
      case 6 -> new LateDecisions(this).admission();
      case 7 -> new LateDecisions(this).dismissal();
      case 8 -> new LateDecisions(this).election();
      default -> overlapFailures();
    }
  }

  void loseNode(Service node, Failure failure) throws Exception {
    dismiss(node, failure);
    users.awaitService(FAILOVER);
    sites.awaitCount(layout.nodes());
    recover();
  }

  /** A healthy node stays in sync however far away it is, and takes over with every write. */
  void loseAllBut(Service survivor) throws Exception {
    if (sites.isFar(survivor)) {
      requireNoChange();
    }
    sites.nodes.stream().filter(node -> node != survivor).forEach(Service::cutPower);
    world.await(
        survivor + " serves alone",
        FAILOVER,
        () -> sites.group().members().size() == 1 && sites.isMember(survivor));
    if (layout.minReplicas() == 0) {
      users.awaitService(FAILOVER);
    }
    sites.awaitCount(layout.nodes());
    recover();
  }

  /** A planned change of leader needs one election. */
  void handOver(Service successor) throws Exception {
    long epoch = sites.group().epoch();
    takeOver(successor);
    world.await(successor + " is elected", FAILOVER, () -> sites.leader() == successor);
    recover();
    assertThat(sites.group().epoch()).as("there is one election").isEqualTo(epoch + 1);
  }

  void replace(Service old) throws Exception {
    world.trace("replacing " + old);
    // A third node that joins a new pair is taken for growth.
    boolean addsFirst = layout.nodes() > 2;
    if (addsFirst) {
      sites.add(sites.isFar(old));
      sites.awaitWhole();
    }
    shutDown(old);
    world.await(old + " is dismissed", FAILOVER, () -> !sites.isMember(old));
    sites.nodes.remove(old);
    if (!addsFirst) {
      sites.add(sites.isFar(old));
    }
    recover();
  }

  void slowDown(Service follower, Slowness slowness) throws Exception {
    // The leader first has to learn the usual round trip.
    world.sleep(Layout.TIMEOUT);
    world.trace(follower + " gets a slow " + slowness);
    boolean isLastElsewhere = layout.hasZones() && sites.isFar(follower);
    boolean isKept =
        layout.nodes() == 2
            || layout.dismissSlow() == DismissSlow.NONE
            || (slowness == Slowness.LINK && isLastElsewhere);
    // Beside a distant node that writes must wait for, this slowness may be within the tolerance.
    boolean standsOut =
        sites.nodes.stream().noneMatch(node -> node != follower && sites.isFar(node));
    AtomicBoolean isOver = new AtomicBoolean();
    try (RespClient idle = world.connect(follower.host)) {
      idle.call("PING");
      switch (slowness) {
        case DISK -> follower.disk.device().slowDown(100);
        case LINK -> sites.slowLinks(follower, Duration.ofMillis(130));
        case EXECUTOR -> occupyExecutor(follower, isOver);
      }
      if (isKept) {
        requireNoChange();
      } else if (standsOut) {
        world.await(
            "the slow " + follower + " is dismissed",
            VERDICT.multipliedBy(2),
            () -> !sites.isMember(follower));
        requireSentAway(idle);
      } else {
        world.sleep(VERDICT);
      }
    }
    users.awaitService(FAILOVER);
    isOver.set(true);
    recover();
  }

  /** Leaves gaps in which a whole fsync fits, so that only the wait for the executor is long. */
  private void occupyExecutor(Service node, AtomicBoolean isOver) {
    var _ =
        world.spawn(
            "long commands",
            () -> {
              while (!isOver.get()) {
                runLongCommand(node, Duration.ofMillis(350));
                world.sleep(Duration.ofMillis(367));
              }
            });
  }

  private void requireSentAway(RespClient reader) {
    if (layout.followerReads()) {
      reader.timeout(Layout.TIMEOUT.multipliedBy(2));
      assertThatThrownBy(reader::read)
          .as("an idle reader is sent away")
          .isInstanceOf(EOFException.class);
    }
  }

  private void requireNoChange() {
    long version = sites.group().version();
    world.sleep(VERDICT);
    assertThat(sites.group().version()).as("the in-sync replicas stay").isEqualTo(version);
  }

  private void overlapFailures() throws Exception {
    sites.register.beReliable(draw.oneIn(2));
    int faults = draw.between(2, 6);
    int diskLossAt = draw.oneIn(3) ? draw.between(0, faults - 1) : -1;
    for (int i = 0; i < faults; i++) {
      Service node = draw.oneIn(3) ? sites.leader() : draw.of(sites.nodes);
      if (i == diskLossAt && (i == 0 || !mayBecomeLastMember(node))) {
        sites.destroyData(node);
        node.wipe();
      } else {
        disturb(node);
      }
      world.sleep(Duration.ofMillis(draw.between(1, Math.min(1800, 7200 / faults))));
      if (draw.oneIn(2)) {
        sites.repair(draw.of(sites.nodes));
      }
    }
    sites.register.beReliable(true);
    recover();
  }

  /** Whether a proposal that is under way may leave this node with the only copy. */
  private boolean mayBecomeLastMember(Service node) {
    return node == sites.leader() || sites.group().candidates().containsKey(Volume.nameOf(node));
  }

  private void disturb(Service node) {
    switch (draw.between(0, 11)) {
      case 0 -> {
        world.trace("a link of " + node + " stalls");
        draw.of(sites.routesOf(node)).stall();
      }
      case 1 -> {
        world.trace("the links of " + node + " are reset");
        sites.routesOf(node).forEach(Route::reset);
      }
      case 2 -> {
        world.trace(node + " and the voters are partitioned from the others");
        for (Service other : sites.nodes.stream().filter(each -> each != node).toList()) {
          world.route(other.host, node.host).stall();
          world.route(other.host, sites.voter.host).stall();
        }
      }
      case 3 -> {
        world.trace(node + " gets a slow disk");
        node.disk.device().slowDown(draw.between(30, 300));
      }
      case 4 -> {
        fail(node, Failure.PARTITION);
        sites.routesOf(node).forEach(Route::reset);
      }
      case 5 -> runLongCommand(node, draw.millis(200, 4000));
      case 6 -> takeOver(node);
      default -> fail(node, anyFailure());
    }
  }

  Reply takeOver(Service node) {
    Reply reply = node.call("MILLRACE", "CONSENSUS", "TAKEOVER");
    world.trace(node + " takes over: " + reply);
    return reply;
  }

  void runLongCommand(Service node, Duration length) {
    if (node.isReady()) {
      world.trace(node + " is busy for " + length);
      node.node().context().orElseThrow().executor().execute(() -> world.sleep(length));
    }
  }

  /** Waits until the other nodes have learned the priority. */
  void setPriority(Service node, int priority) {
    node.call("CONFIG", "SET", "replica-priority", "" + priority);
    world.sleep(Layout.TIMEOUT.multipliedBy(2));
  }

  void dismiss(Service node, Failure failure) throws Exception {
    fail(node, failure);
    world.await(node + " is dismissed", FAILOVER, () -> !sites.isMember(node));
  }

  private Failure anyFailure() {
    return draw.of(List.of(Failure.values()));
  }

  void fail(Service node, Failure failure) {
    world.trace(node + ": " + failure);
    switch (failure) {
      case KILL -> node.kill();
      case POWER_CUT -> node.cutPower();
      case SHUTDOWN -> node.terminate();
      case FREEZE -> node.freeze();
      case PARTITION -> sites.routesOf(node).forEach(Route::stall);
      case SENDS_NOTHING -> sites.routesOf(node).forEach(route -> route.stallFrom(node.host));
      case RECEIVES_NOTHING ->
          sites
              .peersOf(node)
              .forEach(peer -> world.route(node.host, peer.host).stallFrom(peer.host));
      case HUNG_DISK -> node.disk.device().hangAfter(0);
    }
  }

  void shutDown(Service node) throws Exception {
    node.terminate();
    world.await(node + " exits", FAILOVER, () -> !node.isRunning());
  }

  void recover() throws Exception {
    world.trace("all faults end");
    sites.nodes.forEach(sites::repair);
    sites.awaitWhole();
    users.awaitService(FAILOVER);
    sites.awaitWhole();
    sites.awaitCount(layout.nodes());
    users.checkHistory();
  }
}
