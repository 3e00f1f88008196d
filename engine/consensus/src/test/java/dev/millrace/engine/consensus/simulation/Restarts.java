package dev.millrace.engine.consensus.simulation;

import static dev.millrace.engine.consensus.simulation.Episodes.FAILOVER;
import static dev.millrace.engine.consensus.simulation.Layout.TIMEOUT;

import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.util.BitSet;
import java.util.List;

/** The {@link Story stories} in which a node restarts with other data than it had. */
final class Restarts {
  private final Episodes run;
  private final Sites sites;
  private final World world;
  private final Users users;

  // The roles at the start of the story.
  private final Service leader;
  private final Service follower;

  Restarts(Episodes run) {
    this.run = run;
    sites = run.sites;
    world = sites.world;
    users = run.users;
    leader = sites.leader();
    follower = run.draw.of(sites.followers());
  }

  /** The file with the node's name survives. */
  void loseAof() throws Exception {
    String name = Volume.nameOf(leader);
    sites.destroyData(leader);
    Volume.removeAof(leader);
    leader.start();
    world.await("it takes a new name", FAILOVER, () -> !Volume.nameOf(leader).equals(name));
  }

  void cloneLeader() throws Exception {
    restore(follower, leader.disk.snapshot());
    world.await(
        "the clone takes a new name",
        FAILOVER,
        () -> !Volume.nameOf(follower).equals(Volume.nameOf(leader)));
  }

  /** A master that belongs to no group runs in another directory of the leader's host. */
  void reuseLeadersAddress() {
    users.pace(Users.Pace.IDLE);
    sites.nodes.forEach(Service::cutPower);
    world.sleep(TIMEOUT);
    leader.disk.format("other");
    leader.configure(List.of("dir /other", "appendonly yes", "databases 1"));
    sites.nodes.forEach(Service::start);
    world.sleep(TIMEOUT.multipliedBy(3));
    sites.promises.checkMembers("beside a stranger");
    leader.kill();
    sites.configure(leader);
  }

  void restoreOldSnapshot() throws Exception {
    Service restored = run.draw.of(sites.nodes);
    SimulatedDisk snapshot = restored.disk.snapshot();
    users.awaitService(FAILOVER);
    world.sleep(TIMEOUT);
    sites.nodes.forEach(Service::cutPower);
    restore(restored, snapshot);
    world.sleep(FAILOVER);
  }

  void restoreRecentSnapshot() throws Exception {
    startAloneOnRecentSnapshot(run.draw.of(sites.nodes));
    users.pace(Users.Pace.USUAL);
    world.sleep(FAILOVER);
  }

  /**
   * The restored node stops waiting and leads. The others keep the write for the manual's remedy.
   */
  void leaveRecentSnapshotAlone() throws Exception {
    Service restored = run.draw.of(sites.nodes);
    long epoch = sites.group().epoch();
    startAloneOnRecentSnapshot(restored);
    world.sleep(Sites.ROLL_CALL);
    BitSet promised = sites.promises.waive();
    world.await("the restored node is elected", FAILOVER, () -> sites.group().epoch() > epoch);
    sites.nodes.forEach(Service::start);
    world.sleep(TIMEOUT.multipliedBy(3));
    for (Service intact : sites.followers()) {
      Promises.require(promised, "the bypassed " + intact, Volume.fsyncedWrites(intact));
    }
    Service chosen = run.draw.of(sites.followers());
    restored.kill();
    chosen.call("MILLRACE", "CONSENSUS", "TAKEOVER", "FORCE");
    sites.awaitLeader(chosen, "the intact node");
    users.read(chosen);
  }

  /** No other member could tell that the snapshot is old. */
  void restoreAfterPlannedStop() throws Exception {
    run.shutDown(follower);
    SimulatedDisk snapshot = snapshotBeforeLastWrite(leader);
    run.shutDown(leader);
    SimulatedDisk current = leader.disk.snapshot();
    restore(leader, snapshot);
    follower.start();
    world.sleep(TIMEOUT.multipliedBy(3));
    restore(leader, current);
  }

  /** A node must lead, although none would normally be eligible. */
  void restoreBehindUnelectableNodes() throws Exception {
    sites.followers().forEach(node -> run.setPriority(node, 0));
    restore(leader, snapshotBeforeLastWrite(leader));
    users.awaitService(FAILOVER);
  }

  private void startAloneOnRecentSnapshot(Service restored) throws Exception {
    SimulatedDisk snapshot = snapshotBeforeLastWrite(restored);
    sites.nodes.forEach(Service::cutPower);
    restore(restored, snapshot);
  }

  /** Writes just after the voters have recorded a commit offset, so that theirs is not newer. */
  private SimulatedDisk snapshotBeforeLastWrite(Service node) throws Exception {
    users.pace(Users.Pace.IDLE);
    long recorded = sites.group().committed();
    users.write(leader);
    world.await("a commit is recorded", FAILOVER, () -> sites.group().committed() > recorded);
    SimulatedDisk snapshot = node.disk.snapshot();
    users.write(leader);
    return snapshot;
  }

  private void restore(Service node, SimulatedDisk snapshot) {
    sites.destroyData(node);
    node.disk.restore(snapshot);
    node.start();
  }
}
