package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;

/** Sequences of faults that random episodes would rarely produce. The seed varies their details. */
@SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
enum Story {
  UNEVEN_DISKS(nodes(3), run -> new Commits(run).slowEachDisk()),
  A_SLOW_DISK_REJOINS(nodes(2), run -> new Commits(run).rejoinWithSlowDisk()),
  A_SLOW_DISK_JOINS_A_NEW_LEADER(nodes(2), run -> new Commits(run).joinNewLeaderWithSlowDisk()),
  TWO_LEADERS_ARE_LOST(nodes(3), run -> new Commits(run).loseTwoLeaders()),
  THE_REQUIRED_COPIES_ARE_LOST(layout(3, true, 1), run -> new Commits(run).loseFollowers()),
  A_READERS_STREAM_IS_STUCK(nodes(2), run -> new Commits(run).readBehindStuckStream()),

  A_LATE_ADMISSION(nodes(3), run -> new LateDecisions(run).admission()),
  A_LATE_DISMISSAL(nodes(3), run -> new LateDecisions(run).dismissal()),
  A_LATE_ELECTION(nodes(3), run -> new LateDecisions(run).election()),

  A_DISMISSED_NODE_SURVIVES(nodes(2), run -> new Elections(run).leaveOnlyDismissedNode()),
  A_RUNNING_LEADER_IS_REPLACED(
      layout(2, false, 0), run -> new Elections(run).replaceRunningLeader()),
  A_STALLED_LEADER_WAKES(
      layout(2, false, 0), run -> new Elections(run).wakeLeaderWithLongTimeout()),
  A_LEADER_RECEIVES_NOTHING(
      nodes(3), run -> run.loseNode(run.sites.leader(), Episodes.Failure.RECEIVES_NOTHING)),
  A_ROLLING_RESTART(nodes(3), run -> new Elections(run).restartInTurn()),
  LONG_COMMANDS(layout(3, true, 1), run -> new Elections(run).runLongCommands()),
  BUSY_FOLLOWERS_LOSE_THE_LEADER(nodes(3), run -> new Elections(run).loseLeaderOfBusyFollowers()),
  PRIORITIES(nodes(3), run -> new Elections(run).rankFollowers()),

  AN_AOF_IS_LOST(nodes(2), run -> new Restarts(run).loseAof()),
  A_NODE_IS_CLONED(nodes(3), run -> new Restarts(run).cloneLeader()),
  A_STRANGER_HAS_THE_LEADERS_ADDRESS(nodes(3), run -> new Restarts(run).reuseLeadersAddress()),
  AN_OLD_SNAPSHOT(nodes(3), run -> new Restarts(run).restoreOldSnapshot()),
  A_RECENT_SNAPSHOT(nodes(3), run -> new Restarts(run).restoreRecentSnapshot()),
  A_RECENT_SNAPSHOT_STAYS_ALONE(nodes(3), run -> new Restarts(run).leaveRecentSnapshotAlone()),
  A_SNAPSHOT_AFTER_A_PLANNED_STOP(nodes(2), run -> new Restarts(run).restoreAfterPlannedStop()),
  A_SNAPSHOT_BEHIND_PRIORITY_0(nodes(3), run -> new Restarts(run).restoreBehindUnelectableNodes());

  private interface Script {
    void play(Episodes run) throws Exception;
  }

  private final Layout layout;
  private final Script script;

  Story(Layout layout, Script script) {
    this.layout = layout;
    this.script = script;
  }

  private static Layout nodes(int count) {
    return layout(count, true, 0);
  }

  private static Layout layout(int nodes, boolean followerReads, int minReplicas) {
    return new Layout(
        nodes, Duration.ZERO, false, followerReads, minReplicas, DismissSlow.DEGRADED);
  }

  void run(long seed) {
    World.run(
        seed,
        world -> {
          Episodes run = new Episodes(world, layout);
          run.users.awaitService(Episodes.FAILOVER);
          script.play(run);
          run.recover();
        });
  }
}
