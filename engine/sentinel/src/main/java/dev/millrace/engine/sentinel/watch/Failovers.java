package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Failover.Cause;
import dev.millrace.engine.sentinel.watch.Failover.State;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;

/** Drives the failover state machine. */
final class Failovers {
  static final String IN_PROGRESS = "-INPROG Failover already in progress";

  private final World world;
  private final Self self;
  private final StateFileWriter stateFile;
  private final Events events;
  private final Candidacy candidacy;
  private final Promotion promotion;
  private final ReplicaReconfiguration reconfiguration;
  private final MasterSwitch succession;

  Failovers(
      World world,
      Self self,
      StateFileWriter stateFile,
      Events events,
      Candidacy candidacy,
      Promotion promotion,
      ReplicaReconfiguration reconfiguration,
      MasterSwitch succession) {
    this.world = world;
    this.self = self;
    this.stateFile = stateFile;
    this.events = events;
    this.candidacy = candidacy;
    this.promotion = promotion;
    this.reconfiguration = reconfiguration;
    this.succession = succession;
  }

  /** Starts a failover if one is due, or advances the current one. */
  void tick(Master master) {
    candidacy.beginIfDue(master);
    Failover failover = master.failover;
    if (failover == null) {
      return;
    }
    switch (failover.state) {
      case WAIT_START -> candidacy.tick(master, failover);
      case SELECT_SLAVE -> promotion.choose(master, failover);
      case SEND_SLAVEOF_NOONE -> promotion.sendPromotion(master, failover);
      case WAIT_PROMOTION -> promotion.await(master, failover);
      case RECONF_SLAVES -> reconfiguration.tick(master, failover);
      case UPDATE_CONFIG -> succession.switchMaster(master, failover.chosen().address);
    }
  }

  /**
   * Starts a manual failover of a master that may be up.
   *
   * @throws Refusal if that is not possible
   */
  void force(Master master, Cause cause) {
    requireReady(master, cause);
    master.pollNow();
    if (!promotion.isPossible(master, cause)) {
      promotion.explainRefusal(master);
      throw new Refusal("-NOGOODSLAVE No suitable replica to promote");
    }
    begin(master, cause);
  }

  /** Starts a coordinated failover to a replica that is known to be fit. */
  Failover handOver(Replica target) {
    Master master = target.master();
    long lastAttempt = master.failoverAt;
    Failover failover = begin(master, Cause.COORDINATED);
    failover.target = target;
    // If the handover fails, it must not postpone the replacement of a master that dies.
    master.failoverAt = lastAttempt;
    return failover;
  }

  private Failover begin(Master master, Cause cause) {
    world.log(Level.WARNING, "Executing user requested FAILOVER of '" + master.name() + "'");
    return candidacy.begin(master, cause);
  }

  /** Refuses a manual failover that cannot start, whichever replica it would promote. */
  static void requireReady(Master master, Cause cause) {
    if (master.failover != null) {
      throw new Refusal(IN_PROGRESS);
    }
    if (cause == Cause.COORDINATED && (master.isDown || master.link.isBroken())) {
      throw new Refusal("-NOGOODPRIMARY The master is down, so it cannot coordinate a failover");
    }
  }

  /** Advances the failover based on a replica's INFO report. */
  void reported(Replica replica) {
    Master master = replica.master();
    Failover failover = master.failover;
    if (failover == null) {
      return;
    }
    boolean isAwaited = failover.promoted == replica && !failover.state.hasNewMaster();
    if (isAwaited && LostData.isLostBetween(failover.chosenBy, replica.report)) {
      promotion.abandon(master, failover);
    } else if (replica.role == Role.REPLICA) {
      reconfiguration.reported(replica);
    } else if (isAwaited && failover.state == State.WAIT_PROMOTION && !replica.report.isLoading()) {
      promotion.done(master, failover);
      stateFile.save(stateFile.changed(), failure -> promotion.demoteOldMaster(master, failover));
      if (self.crashes.contains(Self.Crash.AFTER_PROMOTION)) {
        world.crash();
      }
      events.emit(Level.WARNING, "+failover-state-reconf-slaves", master);
      succession.runReconfigScript(master, true, master.address, replica.address);
      forceHellos(master);
    }
  }

  /**
   * Schedules an immediate hello message to every instance, to announce the new master promptly.
   */
  private static void forceHellos(Master master) {
    master.helloSentAt = Clock.NEVER;
    master.replicas.forEach(replica -> replica.helloSentAt = Clock.NEVER);
    master.peers.forEach(peer -> peer.helloSentAt = Clock.NEVER);
  }
}
