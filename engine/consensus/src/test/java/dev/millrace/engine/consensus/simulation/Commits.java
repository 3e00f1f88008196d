package dev.millrace.engine.consensus.simulation;

import static dev.millrace.engine.consensus.simulation.Episodes.FAILOVER;
import static dev.millrace.engine.consensus.simulation.Layout.TIMEOUT;

import dev.millrace.engine.consensus.simulation.Episodes.Failure;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;

/** The {@link Story stories} in which a reply or an admission could come too early. */
final class Commits {
  private final Episodes run;
  private final Sites sites;
  private final World world;
  private final Users users;

  // The roles at the start of the story.
  private final Service leader;
  private final Service follower;

  Commits(Episodes run) {
    this.run = run;
    sites = run.sites;
    world = sites.world;
    users = run.users;
    leader = sites.leader();
    follower = run.draw.of(sites.followers());
  }

  /** Each node in turn is the last to fsync. */
  void slowEachDisk() {
    users.pace(Users.Pace.FAST);
    for (Service node : sites.nodes) {
      node.disk.device().slowDown(40);
      world.sleep(TIMEOUT.dividedBy(2));
      sites.repair(node);
    }
  }

  /** The follower renews its lease, but is always some writes behind. */
  void rejoinWithSlowDisk() throws Exception {
    run.dismiss(follower, Failure.PARTITION);
    users.pace(Users.Pace.FAST);
    sites.repair(follower);
    follower.disk.device().slowDown(150);
    sites.awaitWhole();
    cutPowerAndStartFollower();
  }

  /** The follower lacks only writes of an earlier epoch. */
  void joinNewLeaderWithSlowDisk() throws Exception {
    run.dismiss(follower, Failure.PARTITION);
    users.awaitService(FAILOVER);
    users.pace(Users.Pace.IDLE);
    leader.kill();
    leader.start();
    sites.routesOf(follower).forEach(Route::reset);
    sites.repair(follower);
    run.fail(follower, Failure.HUNG_DISK);
    world.sleep(TIMEOUT.multipliedBy(3));
    cutPowerAndStartFollower();
  }

  private void cutPowerAndStartFollower() {
    users.pace(Users.Pace.USUAL);
    sites.nodes.forEach(Service::cutPower);
    sites.repair(follower);
    world.sleep(TIMEOUT.multipliedBy(3));
  }

  /**
   * A node has a write that the last survivor lacks. It is read as a follower and as the leader.
   */
  void loseTwoLeaders() throws Exception {
    Service last = sites.followerOtherThan(follower);
    users.pace(Users.Pace.IDLE);
    run.fail(last, Failure.PARTITION);
    users.beginWrite(leader);
    users.keepReading(follower, Duration.ofMillis(100));
    leader.kill();
    sites.routesOf(last).forEach(Route::reset);
    for (int i = 0; i < 60 && sites.leader() != follower; i++) {
      users.keepReading(follower, Duration.ofMillis(50));
    }
    users.keepReading(follower, Duration.ofMillis(100));
    follower.kill();
    sites.repair(last);
    sites.awaitLeader(last, "the last member");
    users.awaitService(FAILOVER);
  }

  void loseFollowers() throws Exception {
    sites.followers().forEach(Service::cutPower);
    users.beginWrite(leader);
    world.await("the leader is alone", FAILOVER, () -> sites.group().members().size() == 1);
    users.write(leader);
  }

  /**
   * The follower can still ask the leader to confirm reads, and does not learn of its dismissal.
   */
  void readBehindStuckStream() throws Exception {
    for (int round = 0; round < 2; round++) {
      users.pace(Users.Pace.IDLE);
      world.route(follower.host, sites.voter.host).stall();
      // One late packet holds up its own connection only.
      world.route(follower.host, leader.host).delay(TIMEOUT.multipliedBy(2));
      users.beginWrite(leader);
      world.sleep(Duration.ofMillis(10));
      sites.slowLinks(follower, Duration.ZERO);
      world.sleep(TIMEOUT.dividedBy(2));
      users.keepReading(follower, TIMEOUT);
      users.checkHistory();
      run.recover();
    }
  }
}
