package dev.millrace.engine.consensus.simulation;

import static dev.millrace.engine.consensus.simulation.Episodes.FAILOVER;
import static dev.millrace.engine.consensus.simulation.Layout.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.simulation.Episodes.Failure;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.List;

/** The {@link Story stories} about which node leads, and from when. */
final class Elections {
  private final Episodes run;
  private final Sites sites;
  private final World world;
  private final Users users;

  // The roles at the start of the story.
  private final Service leader;
  private final Service follower;

  Elections(Episodes run) {
    this.run = run;
    sites = run.sites;
    world = sites.world;
    users = run.users;
    leader = sites.leader();
    follower = run.draw.of(sites.followers());
  }

  void leaveOnlyDismissedNode() throws Exception {
    run.dismiss(follower, run.draw.of(List.of(Failure.KILL, Failure.PARTITION)));
    users.awaitService(FAILOVER);
    sites.routesOf(follower).forEach(Route::reset);
    sites.repair(follower);
    run.fail(leader, Failure.PARTITION);
    world.sleep(TIMEOUT.multipliedBy(3));
    assertThat(run.takeOver(follower).toString()).contains("could lose acknowledged writes");
  }

  /**
   * The successor is elected at once, while the leader has a lease and no write holds its reads.
   */
  void replaceRunningLeader() throws Exception {
    for (int round = 0; round < 2; round++) {
      Service former = sites.leader();
      Service next = sites.followers().getFirst();
      users.pace(Users.Pace.IDLE);
      world.sleep(run.draw.millis(300, 600));
      sites.routesOf(former).forEach(Route::remove);
      var _ = world.spawn("operator", () -> run.takeOver(next));
      for (int i = 0; i < 10; i++) {
        users.beginWrite(next);
        users.keepReading(former, Duration.ofMillis(20));
      }
      users.beginWrite(former);
      users.awaitService(FAILOVER);
      run.recover();
    }
  }

  /** Only the follower's shorter lease tells the leader that it may have been replaced. */
  void wakeLeaderWithLongTimeout() throws Exception {
    run.shutDown(follower);
    sites.configure(follower, "consensus-timeout " + TIMEOUT.multipliedBy(10).toMillis());
    // The leader must wake to a read before it appends anything to its stream.
    for (int round = 0; round < 4; round++) {
      run.recover();
      run.handOver(follower);
      users.pace(Users.Pace.IDLE);
      world.sleep(run.draw.millis(200, 400));
      run.fail(follower, Failure.PARTITION);
      run.runLongCommand(follower, TIMEOUT.multipliedBy(3));
      sites.awaitLeader(leader, "the node with the short timeout");
      users.awaitService(FAILOVER);
      users.keepReading(follower, Duration.ofMillis(10));
      world.sleep(TIMEOUT.multipliedBy(2));
    }
  }

  void restartInTurn() throws Exception {
    for (Service node : sites.nodes) {
      users.pace(Users.Pace.FAST);
      long since = world.nanos();
      run.shutDown(node);
      world.sleep(TIMEOUT.dividedBy(2));
      assertThat(users.longestPauseSince(since))
          .as("the pause of writes")
          .isLessThan(Duration.ofMillis(200));
      run.recover();
    }
  }

  void runLongCommands() {
    long epoch = sites.group().epoch();
    Duration length = TIMEOUT.multipliedBy(3).plusMillis(200);
    for (int i = 0; i < 3; i++) {
      run.runLongCommand(leader, length);
      world.sleep(length.plusMillis(50));
    }
    sites.followers().forEach(node -> run.runLongCommand(node, length));
    world.sleep(length.plus(TIMEOUT));
    assertThat(sites.group().epoch()).as("there is no failover").isEqualTo(epoch);
    assertThat(leader.node().log()).noneMatch(line -> line.contains("Cannot reach"));
  }

  void loseLeaderOfBusyFollowers() throws Exception {
    leader.kill();
    for (int i = 0; i < 12; i++) {
      sites.nodes.forEach(node -> run.runLongCommand(node, Duration.ofMillis(160)));
      world.sleep(Duration.ofMillis(300));
    }
    assertThat(Sites.info(sites.leader(), "consensus_state")).isEqualTo("leading");
  }

  void rankFollowers() throws Exception {
    Service never = sites.followerOtherThan(follower);
    run.setPriority(follower, 10);
    leader.kill();
    sites.awaitLeader(follower, "the lowest priority");
    run.setPriority(never, 0);
    follower.kill();
    world.sleep(TIMEOUT.multipliedBy(4));
    assertThat(sites.leader()).as("priority 0 is not elected").isSameAs(follower);
    run.recover();
    sites.awaitLeader(follower, "the last leader");
    run.shutDown(follower);
    sites.awaitLeader(leader, "the only electable node");
    run.recover();
    run.handOver(never);
  }
}
