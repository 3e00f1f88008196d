package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;

/** Decides whether instances are subjectively down (SDOWN) or objectively down (ODOWN). */
final class Judgement {
  private final Clock clock;
  private final Events events;
  private final LostData lostData;

  Judgement(Clock clock, Events events) {
    this.clock = clock;
    this.events = events;
    this.lostData = new LostData(clock, events);
  }

  /** Updates an instance's SDOWN state. */
  void tick(Instance one) {
    one.link.closeSilent(one.downAfter());
    // Treat an unrelated server at a replica's address as down, so that clients do not read from
    // it.
    boolean isDown =
        silence(one.link) > one.downAfter()
            || one.isUnrelatedReplica()
            || one instanceof Master m && fails(m);
    if (isDown && !one.isDown) {
      events.tell(Level.WARNING, "+sdown", one);
      one.downSince = clock.now();
    } else if (!isDown && one.isDown) {
      events.tell(Level.WARNING, "-sdown", one);
      one.wasFreed = false;
    }
    one.isDown = isDown;
  }

  private long silence(Link link) {
    if (link.openPingAt != Clock.NEVER) {
      return clock.since(link.openPingAt);
    }
    return link.isBroken() ? clock.since(link.availableAt) : 0;
  }

  /**
   * Whether a master counts as down although it replies. That is the case if it has lost its data,
   * or has spent too long loading or acting as a replica.
   */
  private boolean fails(Master master) {
    long twoReports = clock.period(Period.INFO) * 2;
    boolean follows =
        master.role == Role.REPLICA
            && clock.since(master.roleSince) > master.downAfter() + twoReports;
    boolean loads =
        master.rebootingSince != Clock.NEVER
            && clock.since(master.rebootingSince) > master.settings.rebootDownAfter;
    return lostData.isSeen(master) || follows || loads;
  }

  /** Updates a master's ODOWN state by checking the quorum. */
  void count(Master master) {
    long votes = 1 + master.peers.stream().filter(peer -> peer.seesMasterDown).count();
    int quorum = master.settings.quorum;
    boolean isDown = master.isDown && votes >= quorum;
    if (isDown && !master.isObjectivelyDown) {
      events.tell(Level.WARNING, "+odown", master, "#quorum " + votes + "/" + quorum);
      master.objectivelyDownSince = clock.now();
    } else if (!isDown && master.isObjectivelyDown) {
      events.tell(Level.WARNING, "-odown", master);
    }
    master.isObjectivelyDown = isDown;
  }
}
