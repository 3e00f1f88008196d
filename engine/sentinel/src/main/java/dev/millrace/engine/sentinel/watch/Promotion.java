package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.promotion.PromotionRefusal;
import dev.millrace.engine.sentinel.watch.Failover.Handover;
import dev.millrace.engine.sentinel.watch.Failover.State;
import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.List;

/** Chooses a replica, and makes it the master. */
final class Promotion {
  private final Clock clock;
  private final Events events;
  private final InstanceCommands commands;
  private final Handovers handovers;
  private final ReplicaChoice choice;

  Promotion(Clock clock, Events events, InstanceCommands commands) {
    this.clock = clock;
    this.events = events;
    this.commands = commands;
    this.handovers = new Handovers(clock, events, commands);
    this.choice = new ReplicaChoice(clock);
  }

  /** True when there is a replica that could become the master. */
  boolean isPossible(Master master, Failover.Cause cause) {
    return !choice.ranking(master, cause).isEmpty();
  }

  void choose(Master master, Failover failover) {
    Replica target = failover.target;
    if (target != null) {
      select(failover, target, "the operator named it");
      return;
    }
    if (clock.since(failover.stateSince) <= clock.period(Period.PING)
        && !areReportsRecent(master, failover)) {
      return;
    }
    List<Replica> ranking = choice.ranking(master, failover.cause);
    if (ranking.isEmpty()) {
      explainRefusal(master);
      abort(master, "-failover-abort-no-good-slave");
      return;
    }
    Replica best = ranking.getFirst();
    select(failover, best, choice.advantage(ranking, 1));
    for (Replica other : master.replicas) {
      int rank = ranking.indexOf(other);
      if (rank != 0) {
        String why =
            rank < 0
                ? choice.obstacle(other)
                : "the chosen replica ranks first: " + choice.advantage(ranking, rank);
        events.emit(Level.NOTICE, "-failover-choice", other, "#" + why);
      }
    }
  }

  private static boolean areReportsRecent(Master master, Failover failover) {
    // Replies from before the master's failure may not show the final offsets.
    if (master.isDown) {
      return ReplicaChoice.haveAllReported(master, master.downSince);
    }
    // An operator has often just changed a priority, or started the replica that is to take over.
    return master.replicas.stream()
        .allMatch(one -> !one.isDown && !one.link.isBroken() && one.reportedAt >= failover.begunAt);
  }

  private void select(Failover failover, Replica replica, String why) {
    events.emit(Level.WARNING, "+selected-slave", replica);
    events.emit(Level.NOTICE, "+failover-choice", replica, "#" + why);
    failover.promoted = replica;
    failover.chosenBy = replica.report;
    failover.enter(State.SEND_SLAVEOF_NOONE, clock.now());
    events.emit(Level.NOTICE, "+failover-state-send-slaveof-noone", replica);
  }

  /** Logs why each reachable replica was rejected for promotion. */
  void explainRefusal(Master master) {
    for (Replica replica : master.replicas) {
      PromotionRefusal refusal = choice.refusal(replica);
      if (refusal != null) {
        events.emit(Level.WARNING, "-stale-slave", replica, "#" + refusal.message());
      }
    }
  }

  void sendPromotion(Master master, Failover failover) {
    if (handovers.requestOrAwait(master, failover)) {
      return;
    }
    if (failover.isEndedByRefusal()) {
      abort(master, "-failover-abort-no-handover");
      return;
    }
    Replica replica = failover.chosen();
    if (failover.handover == Handover.AGREED || commands.promote(replica)) {
      events.emit(Level.NOTICE, "+failover-state-wait-promotion", replica);
      failover.enter(State.WAIT_PROMOTION, clock.now());
    } else {
      abortIfLate(master, failover);
    }
  }

  /** Waits until the replica reports that it is a master. */
  void await(Master master, Failover failover) {
    Replica replica = failover.chosen();
    if (replica.role == Role.MASTER
        && !replica.isUnrelatedReplica()
        && !replica.report.isLoading()
        && clock.since(replica.reportedAt) < clock.period(Period.INFO)) {
      // That report came in TILT mode. The next one completes the promotion.
      return;
    }
    if (failover.isEndedByRefusal()) {
      abort(master, "-failover-abort-no-handover");
    } else if (failover.handover != Handover.AGREED) {
      abortIfLate(master, failover);
    } else if (master.isDown) {
      failover.handover = Handover.REFUSED;
      failover.obstacle = Handovers.MASTER_LOST;
      failover.enter(State.SEND_SLAVEOF_NOONE, clock.now());
    } else if (handovers.isOverdue(master, failover)) {
      handovers.cancel(master, failover, Handovers.LATE);
      abort(master, "-failover-abort-slave-timeout");
    }
  }

  /**
   * Ends a failover whose replica has restarted with less data than it was chosen for. The other
   * replicas would discard theirs to follow it. The next failover need not wait, because each such
   * end takes another restart.
   */
  void abandon(Master master, Failover failover) {
    failover.obstacle = "the replica has restarted without some of its data";
    if (failover.isHandingOver()) {
      handovers.cancel(master, failover, failover.obstacle);
    }
    events.emit(Level.WARNING, "-stale-slave", failover.chosen(), "#" + failover.obstacle);
    abort(master, "-failover-abort-no-good-slave");
    master.failoverAt = Clock.NEVER;
  }

  /** Records the replica's promotion, after which the failover cannot be aborted. */
  void done(Master master, Failover failover) {
    master.configEpoch = failover.epoch;
    failover.enter(State.RECONF_SLAVES, clock.now());
    events.emit(Level.WARNING, "+promoted-slave", failover.chosen());
  }

  /** Makes the old master a replica, if it can be reached. */
  void demoteOldMaster(Master master, Failover failover) {
    if (master.failover == failover) {
      handovers.finish(master, failover);
    }
  }

  private void abortIfLate(Master master, Failover failover) {
    if (clock.since(failover.stateSince) > master.settings.failoverTimeout) {
      abort(master, "-failover-abort-slave-timeout");
    }
  }

  private void abort(Master master, String type) {
    events.emit(Level.WARNING, type, master);
    master.failover = null;
  }
}
