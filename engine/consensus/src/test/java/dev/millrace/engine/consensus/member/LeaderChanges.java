package dev.millrace.engine.consensus.member;

import static dev.millrace.engine.consensus.member.SimulatedNode.MILLI;

import java.util.List;

/** Simulation scenarios for in-sync replica membership, leader election and follower reads. */
final class LeaderChanges {
  private final Simulation world;

  LeaderChanges(Simulation world) {
    this.world = world;
    world.setThinkTime(20);
  }

  /** Returns a node by its current role: 0 selects the leader, and 1 and 2 select the followers. */
  private SimulatedNode node(int afterLeader) {
    return world.nodes().get((world.leader() + afterLeader) % Simulation.NODES);
  }

  /**
   * Runs commands that last several times the consensus timeout, first on the leader and then on
   * all followers. There must be no failover.
   */
  Simulation runLongCommands() {
    world.voters.isReliable = true;
    world.minReplicas = 1;
    world.begin();
    SimulatedNode leader = node(0);
    for (int i = 0; i < 3; i++) {
      leader.runLongCommand(1_600 * MILLI);
      world.advance(1_650);
    }
    node(1).runLongCommand(1_600 * MILLI);
    node(2).runLongCommand(1_600 * MILLI);
    world.advance(3_000);
    world.require(leader.leads() && world.count("is the leader") == 1, "there is no failover");
    world.require(world.count("Cannot reach") == 0, "no reply is given up");
    return world;
  }

  /**
   * Stops the leader repeatedly, and checks that {@code replica-priority} determines each
   * successor.
   */
  Simulation rankFollowers() {
    world.voters.isReliable = true;
    world.begin();
    SimulatedNode first = node(0);
    SimulatedNode preferred = node(1 + world.anyOf(2));
    SimulatedNode never =
        world.nodes().stream()
            .filter(each -> each != first && each != preferred)
            .findAny()
            .orElseThrow();
    preferred.priority = 10;
    world.advance(2_000);
    first.kill();
    world.advance(2_000);
    world.require(preferred.leads(), "the lowest priority is elected");
    never.priority = 0;
    world.advance(1_000);
    preferred.kill();
    world.advance(3_000);
    world.require(!never.leads(), "priority 0 is not elected");
    preferred.start();
    first.start();
    world.advance(4_000);
    world.require(preferred.leads(), "the last leader resumes");
    preferred.stop();
    world.advance(1_000);
    world.require(first.leads(), "a planned stop passes over priority 0");
    never.takeOver();
    world.advance(2_000);
    world.require(never.leads(), "a takeover overrides priority 0");
    return world;
  }

  /**
   * Checks that the group elects a leader even if every node would normally be ineligible. The
   * leader restarts with older data, so it is behind its followers. Both followers are at the same
   * offset, but have {@code replica-priority 0}.
   */
  Simulation restartBehindUnelectableNodes() {
    world.voters.isReliable = true;
    world.begin();
    SimulatedNode leader = node(0);
    node(1).priority = 0;
    node(2).priority = 0;
    world.advance(2_000);
    world.stopClients();
    world.advance(1_000);
    SimulatedNode.Disk snapshot = leader.snapshot();
    world.advance(400);
    leader.kill();
    leader.restore(snapshot);
    leader.start();
    world.advance(5_000);
    world.require(world.nodes().stream().anyMatch(SimulatedNode::leads), "a node leads");
    return world;
  }

  /**
   * Crashes the leader while the followers keep running slow commands. A follower must still be
   * elected.
   */
  Simulation loseLeaderOfBusyFollowers() {
    world.voters.isReliable = true;
    world.begin();
    List<SimulatedNode> followers = List.of(node(1), node(2));
    node(0).kill();
    for (int i = 0; i < 12; i++) {
      followers.forEach(each -> each.runLongCommand(160 * MILLI));
      world.advance(300);
    }
    world.require(followers.stream().anyMatch(SimulatedNode::leads), "a follower leads");
    return world;
  }

  /**
   * Tests follower reads in two cases. First, the follower is partitioned. Second, the follower has
   * uncommitted writes, which a failover then discards.
   */
  Simulation readOnFollowers() {
    world.followerReads = true;
    world.setThinkTime(8);
    world.begin();
    for (int i = 0; i < 3; i++) {
      SimulatedNode reader = node(1);
      world.onlyReadAt = world.nodes().indexOf(reader);
      world.partition(List.of(world.onlyReadAt));
      world.advance(1_500);
      world.partition(List.of());
      world.advance(1_500);
      // Make a failover discard writes that {@code reader} has received. First partition node 2, so
      // that it misses those writes. Then kill the other two nodes, so that node 2 is elected.
      SimulatedNode leader = node(0);
      reader = node(1);
      world.partition(List.of(world.nodes().indexOf(node(2))));
      for (int client = 0; client < 3; client++) {
        world.addReader(world.nodes().indexOf(reader));
      }
      world.advance(200);
      leader.kill();
      reader.kill();
      world.partition(List.of());
      world.advance(1_500);
      world.restartAll();
      world.advance(3_000);
    }
    world.require(world.followerReadsServed > 50, "followers serve reads");
    return world;
  }

  /**
   * Sends reads to a follower that no longer receives the replication stream. The follower can
   * still exchange other messages with the leader, but cannot reach the voters.
   */
  Simulation readOnDismissedFollower() {
    world.followerReads = true;
    world.setThinkTime(8);
    world.begin();
    SimulatedNode reader = node(1);
    reader.isStreamStuck = true;
    for (int i = 0; i < 100; i++) {
      world.addReader(world.nodes().indexOf(reader));
      world.advance(10);
    }
    return world;
  }
}
