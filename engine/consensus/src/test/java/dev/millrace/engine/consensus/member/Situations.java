package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import java.util.List;
import java.util.Objects;

/** Scripted sequences of failures and operator actions that random testing would rarely produce. */
final class Situations {
  private static final int NODES = Simulation.NODES;

  private final Simulation world;

  Situations(Simulation world) {
    this.world = world;
    world.setThinkTime(20);
  }

  /** Returns a node by its current role: 0 selects the leader, and 1 and 2 select the followers. */
  private SimulatedNode node(int afterLeader) {
    return world.nodes().get((world.leader() + afterLeader) % NODES);
  }

  private void killAll() {
    world.nodes().forEach(SimulatedNode::kill);
  }

  private Simulation recover() {
    world.partition(List.of());
    world.restartAll();
    world.advance(3_000);
    return world;
  }

  /**
   * Partitions one follower and kills the leader. When the other follower has become the leader,
   * kills that node too. The partition then heals, and the only surviving node becomes the leader.
   */
  Simulation loseLeadersInPairs() {
    world.setThinkTime(8);
    world.begin();
    for (int i = 0; i < 4; i++) {
      int first = world.leader();
      int last = (first + 1 + i % (NODES - 1)) % NODES;
      world.partition(List.of(last));
      world.advance(150);
      world.nodes().get(first).kill();
      world.advance(800);
      int second = world.leader();
      // Add a new client, because the existing ones are still waiting for replies from the killed
      // leader.
      world.addClient(second);
      world.advance(100);
      if (second != first && second != last) {
        world.nodes().get(second).kill();
      }
      world.partition(List.of());
      world.advance(2_500);
      recover();
    }
    return world;
  }

  /**
   * A follower with a slow disk rejoins the group. Shortly afterwards all nodes lose power, and
   * that follower is the first to restart.
   */
  Simulation cutPower() {
    world.begin();
    for (int i = 0; i < 3; i++) {
      SimulatedNode late = node(1);
      late.kill();
      world.advance(1_000);
      late.start();
      late.slowDisk(1_500 * SimulatedNode.MILLI, false);
      world.advance(700);
      killAll();
      late.start();
      world.advance(2_500);
      recover();
    }
    return world;
  }

  /**
   * A follower with a slow disk syncs from a restarted leader. All nodes lose power before the
   * follower has fsynced the data, and the follower is the first to restart.
   */
  Simulation admitSlowDisk() {
    world.begin();
    SimulatedNode leader = node(0);
    SimulatedNode late = node(1);
    node(2).kill();
    late.kill();
    world.advance(2_000);
    leader.kill();
    late.start();
    late.slowDisk(3_000 * SimulatedNode.MILLI, false);
    leader.start();
    world.advance(2_000);
    killAll();
    late.start();
    world.advance(2_500);
    return recover();
  }

  /**
   * Sends TAKEOVER to a node that has just restarted and lacks recent writes. Later sends another
   * TAKEOVER to an in-sync replica.
   */
  Simulation takeOverWhileBehind() {
    world.begin();
    SimulatedNode behind = node(1);
    behind.kill();
    world.advance(2_000);
    behind.start();
    behind.takeOver();
    world.advance(3_000);
    node(2).takeOver();
    return recover();
  }

  /**
   * All nodes lose power. When they restart, an empty master that does not belong to the group is
   * running at the leader's address.
   */
  Simulation reuseLeadersAddress() {
    world.begin();
    SimulatedNode leader = node(0);
    killAll();
    leader.loseDisk();
    leader.startAsUnrelatedMaster();
    world.restartAll();
    world.advance(2_000);
    leader.kill();
    return recover();
  }

  /**
   * After a power cut, one node is restored from an old volume snapshot and starts before the
   * others.
   */
  Simulation restoreSnapshot() {
    world.begin();
    SimulatedNode restored = node(world.anyOf(NODES));
    SimulatedNode.Disk snapshot = restored.snapshot();
    world.advance(6_000);
    killAll();
    restored.restore(snapshot);
    restored.start();
    world.advance(2_500);
    recover().awaitLeader();
    return world.requireService();
  }

  /**
   * After a power cut, one node is restored from a very recent volume snapshot and starts before
   * the others. The node lacks the latest writes, but the voters cannot detect this: their own
   * record of the commit offset is even older than the snapshot.
   */
  Simulation restoreRecentSnapshot() {
    startAloneOnRecentSnapshot();
    world.advance(5_000);
    recover().awaitLeader();
    return world.requireService();
  }

  /**
   * After a power cut, one node is restored from a snapshot, as in {@link #restoreRecentSnapshot}.
   * Here the other nodes stay down so long that the restored node stops waiting for them, and may
   * become the leader. When they restart, they must keep the writes that the snapshot lacks.
   */
  Simulation restoreRecentSnapshotAlone() {
    SimulatedNode restored = startAloneOnRecentSnapshot();
    Group group = Objects.requireNonNull(world.voters.register.find("main"));
    List<SimulatedNode> intact =
        world.nodes().stream().filter(node -> node != restored && group.has(node.name())).toList();
    List<SimulatedNode.Disk> before = intact.stream().map(SimulatedNode::snapshot).toList();
    world.stopClients();
    world.advance(25_000);
    recover();
    for (int i = 0; i < intact.size() && restored.leads(); i++) {
      world.require(intact.get(i).hasAllOf(before.get(i)), "an intact node keeps its writes");
    }
    return world;
  }

  /**
   * Shuts down both followers and then the leader. Then restores the leader from a volume snapshot
   * that was taken just before its shutdown, and restarts all nodes.
   */
  Simulation restoreAfterPlannedStop() {
    world.voters.isReliable = true;
    world.begin();
    SimulatedNode last = node(0);
    node(1).stop();
    node(2).stop();
    world.advance(500);
    SimulatedNode.Disk snapshot = last.snapshot();
    world.advance(20 + world.anyOf(200));
    last.stop();
    world.advance(1_000);
    last.restore(snapshot);
    return recover();
  }

  private SimulatedNode startAloneOnRecentSnapshot() {
    world.begin();
    // One node is about to be restored from a snapshot, and will lose its latest writes. Only a
    // comparison with another in-sync node can reveal the loss, so wait until two nodes are in
    // sync.
    for (int i = 0; i < 100 && world.nodes().stream().filter(world::isInSync).count() < 2; i++) {
      world.advance(100);
    }
    SimulatedNode restored = node(world.anyOf(NODES));
    SimulatedNode.Disk snapshot = restored.snapshot();
    world.advance(20 + world.anyOf(200));
    killAll();
    restored.restore(snapshot);
    restored.start();
    return restored;
  }

  /** Restarts a follower from a clone of the running leader's volume. */
  Simulation cloneLeader() {
    world.begin();
    SimulatedNode leader = node(0);
    SimulatedNode clone = node(1);
    clone.kill();
    clone.restore(leader.snapshot());
    clone.start();
    world.advance(6_000);
    world.require(!clone.name().equals(leader.name()), "the clone has a name of its own");
    return world.requireService();
  }

  /**
   * Sets {@code min-replicas-to-write 1}, and kills both followers while the leader is waiting for
   * them to acknowledge writes.
   */
  Simulation loseFollowers() {
    world.minReplicas = 1;
    world.begin();
    node(1).kill();
    node(2).kill();
    world.advance(2_000);
    return recover();
  }

  /**
   * Partitions a leader whose {@code consensus-timeout} is much longer than that of its followers.
   */
  Simulation mixTimeouts() {
    SimulatedNode longTimeoutNode = world.nodes().getFirst();
    longTimeoutNode.timeoutMillis = 40 * Simulation.TIMEOUT_MILLIS;
    world.onlyReadAt = 0;
    world.begin();
    world.advance(2_000);
    longTimeoutNode.takeOver();
    world.advance(300);
    world.partition(List.of(0));
    world.advance(4_000);
    return recover();
  }

  /** A rolling restart on a healthy network must pause writes only briefly. */
  Simulation rollingRestart() {
    world.voters.isReliable = true;
    world.begin();
    for (SimulatedNode node : world.nodes()) {
      world.measurePauses();
      node.stop();
      world.advance(1_000);
      world.require(world.longestPauseMillis() < 200, "writes pause for less than 200 ms");
      recover();
    }
    return world;
  }
}
