package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Reconfigures replicas that report being a master or follow the wrong master. Each correction is
 * delayed, because another Sentinel may be about to announce a newer configuration.
 */
final class Corrections {
  private static final int HELLO_PERIODS = 4;

  private final Clock clock;
  private final Names names;
  private final Events events;
  private final InstanceCommands commands;

  Corrections(Clock clock, Names names, Events events, InstanceCommands commands) {
    this.clock = clock;
    this.names = names;
    this.events = events;
    this.commands = commands;
  }

  void reported(Replica replica) {
    Master master = replica.master();
    if (replica.isPromoted() || !isHealthy(master)) {
      return;
    }
    Following following = replica.report.following();
    if (replica.role == Role.MASTER) {
      long wait = clock.period(Period.PUBLISH) * HELLO_PERIODS;
      correct(replica, replica.roleSince, wait, "+convert-to-slave");
    } else if (!names.isAt(master.address, following.host(), following.port())) {
      correct(replica, replica.masterSince, master.settings.failoverTimeout, "+fix-slave-config");
    }
  }

  private void correct(Replica replica, long wrongSince, long wait, String type) {
    if (clock.since(wrongSince) > wait
        && clock.since(replica.downSince) > wait
        && clock.since(replica.correctedAt) > clock.period(Period.INFO)
        && commands.follow(replica, replica.master().address)) {
      // A promoted standby refuses. It is still asked, because that tells it of the other master.
      if (!replica.isPromotedByHand()) {
        events.emit(Level.NOTICE, type, replica);
      }
      // Until its next report, a failover would refuse the replica as never synced.
      replica.infoRequestedAt = Clock.NEVER;
      replica.correctedAt = clock.now();
    }
  }

  private boolean isHealthy(Master master) {
    return master.role == Role.MASTER
        && !master.isDown
        && !master.isObjectivelyDown
        && clock.since(master.reportedAt) < clock.period(Period.INFO) * 2;
  }
}
