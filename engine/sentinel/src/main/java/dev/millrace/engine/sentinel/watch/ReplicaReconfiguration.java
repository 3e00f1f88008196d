package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Failover.State;
import dev.millrace.engine.sentinel.watch.Replica.Reconf;
import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.Comparator;
import java.util.List;

/**
 * Repoints the other replicas to a new master, a few at a time, because they may be unavailable
 * while they sync.
 */
final class ReplicaReconfiguration {
  private final Clock clock;
  private final Names names;
  private final Events events;
  private final InstanceCommands commands;

  ReplicaReconfiguration(Clock clock, Names names, Events events, InstanceCommands commands) {
    this.clock = clock;
    this.names = names;
    this.events = events;
    this.commands = commands;
  }

  void tick(Master master, Failover failover) {
    long busy = 0;
    for (Replica replica : master.replicas) {
      skipIfTimedOut(replica);
      boolean isSwitching = replica.reconf == Reconf.SENT || replica.reconf == Reconf.IN_PROGRESS;
      busy += isSwitching && !replica.isDown ? 1 : 0;
    }
    for (Replica replica : mostCurrentFirst(master, failover.chosen())) {
      if (busy < master.settings.parallelSyncs
          && replica.reconf == Reconf.NOT_YET
          && !replica.isPromoted()
          && !replica.isPromotedByHand()
          && commands.follow(replica, failover.chosen().address)) {
        replica.reconf = Reconf.SENT;
        replica.reconfSentAt = clock.now();
        events.emit(Level.NOTICE, "+slave-reconf-sent", replica);
        busy++;
      }
    }
    endIfDone(master, failover);
  }

  /**
   * The new master may need a current replica before it accepts writes, and those switch fastest.
   */
  private static List<Replica> mostCurrentFirst(Master master, Replica promoted) {
    History history = promoted.report.history();
    return master.replicas.stream()
        .sorted(Comparator.comparingLong(replica -> -sharedOffset(replica, history)))
        .toList();
  }

  private static long sharedOffset(Replica replica, History history) {
    return replica.report.history().commonWith(history);
  }

  /** Skips a replica that does not switch in time. {@link Corrections} reconfigures it later. */
  private void skipIfTimedOut(Replica replica) {
    long limit = clock.period(Period.RECONFIGURATION);
    if (replica.reconf == Reconf.SENT && clock.since(replica.reconfSentAt) > limit) {
      events.emit(Level.NOTICE, "-slave-reconf-sent-timeout", replica);
      replica.reconf = Reconf.DONE;
    }
  }

  private void endIfDone(Master master, Failover failover) {
    // If the new master is already down, end this failover so that another can start.
    boolean isLate =
        clock.since(failover.stateSince) > master.settings.failoverTimeout
            || failover.chosen().isDown;
    if (isLate) {
      events.emit(Level.WARNING, "+failover-end-for-timeout", master);
    } else if (master.replicas.stream().anyMatch(ReplicaReconfiguration::isPending)) {
      return;
    }
    events.emit(Level.WARNING, "+failover-end", master);
    failover.enter(State.UPDATE_CONFIG, clock.now());
    if (isLate) {
      reconfigureRemaining(master, failover.chosen().address);
    }
  }

  private static boolean isPending(Replica replica) {
    // This Sentinel reconfigures a replica only after recognizing it as one of ours. That may have
    // to wait until the replica has loaded its data, which can be slow. Do not delay the failover
    // for it.
    boolean isUndecided =
        replica.report.isLoading() && replica.membership != Server.Membership.OURS;
    return !replica.isPromoted()
        && !replica.isPromotedByHand()
        && !replica.isDown
        && !isUndecided
        && replica.reconf != Reconf.DONE;
  }

  private void reconfigureRemaining(Master master, Address next) {
    for (Replica replica : master.replicas) {
      if (!replica.isPromoted()
          && !replica.isPromotedByHand()
          && (replica.reconf == Reconf.NOT_YET || replica.reconf == Reconf.IN_PROGRESS)
          && commands.follow(replica, next)) {
        events.emit(Level.NOTICE, "+slave-reconf-sent-be", replica);
        replica.reconf = Reconf.SENT;
      }
    }
  }

  /** Updates a replica's reconfiguration state from its INFO report. */
  void reported(Replica replica) {
    Failover failover = replica.master().failover;
    if (failover == null || failover.promoted == null) {
      return;
    }
    Address next = failover.promoted.address;
    Following following = replica.report.following();
    if (replica.reconf == Reconf.SENT && names.isAt(next, following.host(), following.port())) {
      replica.reconf = Reconf.IN_PROGRESS;
      events.emit(Level.NOTICE, "+slave-reconf-inprog", replica);
    }
    if (replica.reconf == Reconf.IN_PROGRESS && hasSwitched(following)) {
      replica.reconf = Reconf.DONE;
      events.emit(Level.NOTICE, "+slave-reconf-done", replica);
    }
  }

  /**
   * A replica that is catching up has switched: that may take hours, for which neither the other
   * replicas nor clients should wait. So has a stuck one, whose link will never come up.
   */
  private static boolean hasSwitched(Following following) {
    return following.isLinkUp() || following.isStuck();
  }
}
