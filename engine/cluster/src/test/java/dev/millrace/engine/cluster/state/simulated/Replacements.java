package dev.millrace.engine.cluster.state.simulated;

import static java.util.Objects.requireNonNull;

import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.state.simulated.SimulatedNode.Volume;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.Timeline;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;

/** Scenarios in which a different node, or a node with older data, appears at a known address. */
final class Replacements {
  private final Network network;
  private final Timeline timeline;
  private final SplittableRandom random;
  private final List<SimulatedNode> nodes;
  private final User user;
  private final Configuration configuration;
  private final ObjLongConsumer<List<SimulatedNode>> convergence;

  /**
   * How long to wait for the cluster to recover. This is enough time to detect a failure, hold two
   * elections and clear the FAIL flag.
   */
  private final long timeoutMillis;

  Replacements(
      Network network,
      User user,
      Configuration configuration,
      ObjLongConsumer<List<SimulatedNode>> convergence) {
    this.network = network;
    this.timeline = network.timeline;
    this.random = network.random;
    this.nodes = network.nodes;
    this.user = user;
    this.configuration = configuration;
    this.convergence = convergence;
    timeoutMillis = 15_000 + 6 * configuration.nodeTimeout();
  }

  // Addresses

  /** Restarts some or all nodes, at each other's addresses or at new addresses. */
  void shuffleAddresses() {
    List<SimulatedNode> moving = new ArrayList<>(nodes);
    Collections.shuffle(moving, random);
    moving = moving.subList(0, 2 + random.nextInt(nodes.size() - 1));
    List<String> addresses = new ArrayList<>(moving.stream().map(SimulatedNode::ip).toList());
    for (int i = random.nextInt(addresses.size()); i > 0; i--) {
      addresses.set(i, network.freeAddress());
    }
    Collections.shuffle(addresses, random);
    moving.forEach(SimulatedNode::kill);
    moving.forEach(node -> node.moveTo(addresses.removeLast()));
    startInAnyOrder(moving);
    awaitConvergence();
  }

  /** Two nodes swap addresses and all others get new ones, so every saved address is wrong. */
  void exchangeTheOnlyKnownAddresses() {
    String first = nodes.get(0).ip();
    nodes.forEach(SimulatedNode::kill);
    nodes.get(0).moveTo(nodes.get(1).ip());
    nodes.get(1).moveTo(first);
    List<SimulatedNode> pair = nodes.subList(0, 2);
    startInAnyOrder(pair);
    await(
        "the two find each other",
        () -> knowsAddress(pair.get(0), pair.get(1)) && knowsAddress(pair.get(1), pair.get(0)));
    List<SimulatedNode> others = nodes.subList(2, nodes.size());
    others.forEach(SimulatedNode::move);
    startInAnyOrder(others);
    awaitConvergence();
  }

  private static boolean knowsAddress(SimulatedNode witness, SimulatedNode node) {
    return requireNonNull(witness.cluster().nodes().find(node.self().id()))
        .address()
        .ip()
        .equals(node.ip());
  }

  /**
   * Restarts a master immediately with an empty volume, and therefore a new ID. In some runs, the
   * node rejoins the cluster right away.
   */
  void loseVolume() {
    SimulatedNode master = shard().getFirst();
    String id = master.self().id();
    int written = replicatedWrite(master);
    master.restore(Volume.EMPTY);
    master.start();
    if (random.nextBoolean()) {
      user.meet(master, nodes.getLast());
    }
    List<SimulatedNode> others = nodes.stream().filter(node -> node != master).toList();
    convergence.accept(others, timeoutMillis);
    requireServed(written);
    user.forget(id);
    user.meet(master, nodes.getLast());
    awaitConvergence();
  }

  // Restored volumes

  /** A whole shard is restored from snapshots of different ages, all from before a failover. */
  void restoreShard() {
    List<SimulatedNode> shard = shard();
    Map<SimulatedNode, Volume> volumes = snapshotsAndFailover(shard);
    volumes.forEach(SimulatedNode::restore);
    network.hasRestoredVolumes = true;
    startInAnyOrder(shard, 400);
    awaitConvergence();
    requireServed(
        volumes.values().stream()
            .map(Volume::data)
            .max(Comparator.comparingLong(SimulatedServer.Data::offset))
            .orElseThrow()
            .dataset());
  }

  /**
   * Restores all nodes of a shard from snapshots taken before a failover. The former master stays
   * down, although it may have the newest data. The cluster must then ask the operator for a
   * CLUSTER FAILOVER TAKEOVER.
   */
  void restoreShardWithoutItsFormerMaster() {
    List<SimulatedNode> shard = shard();
    snapshotsAndFailover(shard).forEach(SimulatedNode::restore);
    network.hasRestoredVolumes = true;
    startInAnyOrder(shard.subList(1, shard.size()), 400);
    List<SimulatedNode> liveNodes = nodes.stream().filter(SimulatedNode::isAlive).toList();
    List<SimulatedNode> outside = liveNodes.stream().filter(node -> !shard.contains(node)).toList();
    await(
        "the remedy is named",
        () -> outside.stream().allMatch(node -> reportsRemedy(node, "TAKEOVER")));
    user.failover(shard.get(1), Failover.TAKEN);
    convergence.accept(liveNodes, timeoutMillis);
  }

  /** Snapshots each node's volume, and then promotes the first replica. */
  private Map<SimulatedNode, Volume> snapshotsAndFailover(List<SimulatedNode> shard) {
    List<SimulatedNode> order = new ArrayList<>(shard);
    Collections.shuffle(order, random);
    Map<SimulatedNode, Volume> volumes = new LinkedHashMap<>();
    for (SimulatedNode node : order) {
      timeline.advance(random.nextInt(1_000));
      volumes.put(node, node.snapshot());
    }
    failOverTo(shard.get(1));
    return volumes;
  }

  /**
   * Restores a master from a snapshot while its replicas are down. The master accepts new writes
   * until its offset is higher than before the restore, and only then do the replicas start. Master
   * and replicas have now diverged, and both must keep their writes.
   */
  void restoreMasterBeforeItsReplicas() {
    List<SimulatedNode> shard = shard();
    SimulatedNode master = shard.getFirst();
    List<SimulatedNode> replicas = shard.subList(1, shard.size());
    Volume volume = master.snapshot();
    timeline.advance(3_000);
    int written = replicatedWrite(master);
    long offset = master.server.offset();
    replicas.forEach(SimulatedNode::kill);
    master.restore(volume);
    network.hasRestoredVolumes = true;
    master.start();
    await("new writes", () -> master.server.offset() > offset);
    int fresh = master.server.dataset();
    startInAnyOrder(replicas);
    timeline.advance(timeoutMillis);
    InvariantViolation.unless(master.server.has(fresh), "%s has lost its new writes", master);
    for (SimulatedNode replica : replicas) {
      InvariantViolation.unless(replica.server.has(written), "%s has rolled back", replica);
      InvariantViolation.unless(
          !replica.cluster().isOk() && reportsRemedy(replica, "FAILOVER FORCE"),
          "%s is ok",
          replica);
    }
    if (random.nextBoolean()) {
      user.failover(replicas.getFirst(), Failover.FORCED);
      awaitConvergence();
      requireServed(written);
    } else {
      replicas.forEach(replica -> user.replicate(replica, master));
      awaitConvergence();
      requireServed(fresh);
    }
  }

  /** Moves a slot to a shard, and then restores the shard from snapshots taken before the move. */
  void restoreFromBeforeSlotMove() {
    List<SimulatedNode> shard = shard();
    SimulatedNode target = shard.getFirst();
    SimulatedNode source =
        nodes.stream().filter(n -> n != target && n.self().hasSlots()).findFirst().orElseThrow();
    int slot = source.cluster().slots().of(source.self()).nextSetBit(0);
    Map<SimulatedNode, Volume> volumes = new LinkedHashMap<>();
    shard.forEach(node -> volumes.put(node, node.snapshot()));
    user.moveSlot(slot, source, target);
    timeline.advance(3_000);
    awaitConvergence();
    volumes.forEach(SimulatedNode::restore);
    shard.forEach(SimulatedNode::start);
    await(
        "the remedy is named",
        () -> nodes.stream().allMatch(n -> reportsRemedy(n, "--cluster fix")));
    for (SimulatedNode node : nodes) {
      InvariantViolation.unless(
          !node.cluster().isAvailable(slot, requireNonNull(node.cluster().slots().owner(slot))),
          "%s redirects clients in a loop",
          node);
    }
    user.fix(slot, target);
    awaitConvergence();
  }

  /**
   * Checks that a restored node keeps its data instead of syncing from another shard.
   *
   * <p>Node B is a replica of node A when B's snapshot is taken. B then becomes the master, and A
   * moves to another shard. Finally, B is restored from the snapshot, so it restarts as a replica
   * of A.
   */
  void restoreAfterTheFormerMasterHasLeft() {
    List<SimulatedNode> shard = shard();
    SimulatedNode former = shard.getFirst();
    SimulatedNode restored = shard.get(1);
    Volume volume = restored.snapshot();
    failOverTo(restored);
    shard.stream()
        .filter(node -> node != restored)
        .forEach(node -> user.replicate(node, otherMasters(restored).getFirst()));
    awaitConvergence();
    timeline.advance(3_000);
    failOverTo(former);
    int elsewhere = replicatedWrite(former);
    restored.restore(volume);
    network.hasRestoredVolumes = true;
    restored.start();
    timeline.advance(timeoutMillis);
    InvariantViolation.unless(
        restored.server.has(volume.data().dataset()), "%s has lost its data", restored);
    InvariantViolation.unless(reportsRemedy(restored, "TAKEOVER"), "%s names no remedy", restored);
    user.failover(restored, Failover.TAKEN);
    awaitConvergence();
    requireServed(volume.data().dataset());
    requireServed(elsewhere);
  }

  private void failOverTo(SimulatedNode replica) {
    user.failover(replica, Failover.AGREED);
    await("a failover", () -> replica.self().isMaster());
    awaitConvergence();
  }

  private List<SimulatedNode> otherMasters(SimulatedNode master) {
    return nodes.stream().filter(node -> node != master && node.self().hasSlots()).toList();
  }

  // Returning masters

  /**
   * Two masters bump their config epochs to the same value. One of them is killed before it notices
   * the collision, and its replica is promoted. When the killed master restarts, the writes of the
   * promoted replica must survive.
   */
  void returnIntoAnEpochCollision() {
    List<SimulatedNode> shard = shard();
    SimulatedNode master = shard.getFirst();
    List<SimulatedNode> others = new ArrayList<>(otherMasters(master));
    others.sort(Comparator.comparing(node -> node.self().id()));
    user.bumpEpoch(others.getFirst());
    awaitConvergence();
    isolate(master, nodes, 400);
    user.bumpEpoch(master);
    user.bumpEpoch(others.getLast());
    timeline.advance(300);
    master.kill();

    convergence.accept(nodes.stream().filter(SimulatedNode::isAlive).toList(), timeoutMillis);
    timeline.advance(3_000);
    int written =
        replicatedWrite(
            shard.stream().skip(1).filter(node -> node.self().hasSlots()).findAny().orElseThrow());
    List<SimulatedNode> slower = nodes.stream().filter(node -> node != others.getLast()).toList();
    isolate(master, slower, 500);
    master.start();
    awaitConvergence();
    requireServed(written);
  }

  private void isolate(SimulatedNode node, List<SimulatedNode> from, int millis) {
    for (SimulatedNode other : from) {
      network.cut(node, other);
      network.cut(other, node);
      timeline.after(
          millis,
          () -> {
            network.heal(node, other);
            network.heal(other, node);
          });
    }
  }

  /**
   * Returns whether the node reports a fault and suggests {@code remedy} to the operator. If {@code
   * cluster-require-full-coverage} is set, the node must also report the cluster as down.
   */
  private boolean reportsRemedy(SimulatedNode node, String remedy) {
    return node.cluster().fault().contains(remedy)
        && !(configuration.requireFullCoverage() && node.cluster().isOk());
  }

  // Removed nodes

  /** Removes a node, and adds it again while CLUSTER FORGET still bans its ID. */
  void addRemovedNode() {
    SimulatedNode replica = shard().getLast();
    user.deleteNode(replica);
    timeline.advance(100 + random.nextInt(20_000));
    user.meet(replica, nodes.getFirst());
    convergence.accept(nodes, 10_000 + configuration.nodeTimeout());
    for (int second = 0; second < 70; second++) {
      timeline.advance(1_000);
      convergence.accept(nodes, 0);
    }
  }

  /** Removes a node with CLUSTER FORGET, without stopping or resetting that node. */
  void forgetRunningNode() {
    String id = shard().getLast().self().id();
    user.forget(id);
    timeline.advance(90_000);
    long knowing = nodes.stream().filter(node -> node.cluster().nodes().find(id) != null).count();
    InvariantViolation.unless(knowing == 1, "a forgotten node has joined again");
  }

  /**
   * Lets all nodes sync and persist their state. Then returns the nodes of one shard, with the
   * master first.
   */
  private List<SimulatedNode> shard() {
    timeline.advance(8_000);
    awaitConvergence();
    SimulatedNode master = requireNonNull(nodes.getLast().server.master());
    List<SimulatedNode> shard = new ArrayList<>(List.of(master));
    nodes.stream().filter(node -> node.server.master() == master).forEach(shard::add);
    return shard;
  }

  private int replicatedWrite(SimulatedNode master) {
    int write = master.server.dataset();
    timeline.advance(500);
    return write;
  }

  private void requireServed(int write) {
    InvariantViolation.unless(
        nodes.stream().anyMatch(node -> node.self().hasSlots() && node.server.has(write)),
        "no master has write %d",
        write);
  }

  private void startInAnyOrder(List<SimulatedNode> stopped) {
    startInAnyOrder(stopped, random.nextBoolean() ? 100 : 10_000);
  }

  private void startInAnyOrder(List<SimulatedNode> stopped, int withinMillis) {
    stopped.forEach(node -> timeline.after(random.nextInt(withinMillis), node::start));
    timeline.advance(withinMillis);
  }

  private void awaitConvergence() {
    timeline.advance(1_000);
    convergence.accept(nodes, timeoutMillis);
  }

  private void await(String what, BooleanSupplier condition) {
    long end = timeline.now() + timeoutMillis;
    while (!condition.getAsBoolean()) {
      InvariantViolation.unless(timeline.now() < end, "Not in time: %s", what);
      timeline.advance(100);
    }
  }
}
