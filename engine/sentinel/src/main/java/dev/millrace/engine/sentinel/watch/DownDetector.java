package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;

/** Decides whether instances are subjectively down (SDOWN) or objectively down (ODOWN). */
final class DownDetector {
  private final Clock clock;
  private final Events events;
  private final LostData lostData;

  DownDetector(Clock clock, Events events) {
    this.clock = clock;
    this.events = events;
    this.lostData = new LostData(clock, events);
  }

  /** Updates an instance's SDOWN state. */
  void tick(Instance instance) {
    instance.link.closeSilent(instance.downAfter());
    // Treat an unrelated server at a replica's address as down, so that clients do not read from
    // it.
    boolean isDown =
        instance.link.silence() > instance.downAfter()
            || instance.isUnrelatedReplica()
            || instance instanceof Master m && isUnusable(m);
    if (isDown && !instance.isDown) {
      events.emit(Level.WARNING, "+sdown", instance);
      instance.downSince = clock.now();
    } else if (!isDown && instance.isDown) {
      events.emit(Level.WARNING, "-sdown", instance);
      instance.scriptKillSent = false;
    }
    instance.isDown = isDown;
  }

  /**
   * Whether a master counts as down although it replies. That is the case if it has lost its data,
   * or has spent too long loading or acting as a replica.
   */
  private boolean isUnusable(Master master) {
    long twoReports = clock.period(Period.INFO) * 2;
    boolean isReplicaTooLong =
        master.role == Role.REPLICA
            && clock.since(master.roleSince) > master.downAfter() + twoReports;
    boolean isLoadingTooLong =
        master.rebootingSince != Clock.NEVER
            && clock.since(master.rebootingSince) > master.settings.rebootDownAfter;
    return lostData.isDetected(master) || isReplicaTooLong || isLoadingTooLong;
  }

  /** Updates a master's ODOWN state by checking the quorum. */
  void checkQuorum(Master master) {
    long votes = 1 + master.peers.stream().filter(peer -> peer.seesMasterDown).count();
    int quorum = master.settings.quorum;
    boolean isDown = master.isDown && votes >= quorum;
    if (isDown && !master.isObjectivelyDown) {
      events.emit(Level.WARNING, "+odown", master, "#quorum " + votes + "/" + quorum);
      master.objectivelyDownSince = clock.now();
    } else if (!isDown && master.isObjectivelyDown) {
      events.emit(Level.WARNING, "-odown", master);
    }
    master.isObjectivelyDown = isDown;
  }
}
