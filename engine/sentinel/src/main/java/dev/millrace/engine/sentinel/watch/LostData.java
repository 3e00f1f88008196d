package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Start;
import dev.millrace.engine.promotion.LostDataRule.Verdict;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Detects a master that has restarted without its data or with older data, or was replaced by
 * another server. Such a master is treated as down and failed over at once, before its replicas
 * sync with it and lose their data too.
 */
final class LostData {
  private final Clock clock;
  private final Events events;
  private final ReplicaChoice choice;

  LostData(Clock clock, Events events) {
    this.clock = clock;
    this.events = events;
    this.choice = new ReplicaChoice(clock);
  }

  /** Whether a replica still holds data that this master has lost. */
  boolean isDetected(Master master) {
    Restart restart = master.restart;
    if (restart == null || master.report.isLoading()) {
      return false;
    }
    boolean isInWindow =
        !master.settings.allowsEmptyMaster
            && clock.since(restart.at()) <= master.settings.failoverTimeout;
    if (isInWindow && master.replicas.stream().anyMatch(one -> mustTakeOver(one, restart))) {
      if (!restart.hasLostData()) {
        master.restart = new Restart(restart.before(), restart.at(), clock.now());
        events.emit(Level.WARNING, "+master-lost-data", master);
      }
      return true;
    }
    // Wait for fresh replica reports, because those from before the restart may be stale.
    if (!isInWindow || ReplicaChoice.haveAllReported(master, restart.at())) {
      master.restart = null;
    }
    return false;
  }

  private boolean mustTakeOver(Replica replica, Restart restart) {
    return switch (judge(replica, restart)) {
      case INTACT, INCONCLUSIVE -> false;
      case BEHIND -> isSuccessor(replica, restart);
      case DIVERGED ->
          restart.hasLostData()
              && clock.since(restart.lostAt()) < LostDataRule.FAILOVER_MILLIS
              && isSuccessor(replica, restart);
      case FOREIGN -> true;
    };
  }

  /** A replica that has restarted too may have been restored with its master, on purpose. */
  private boolean isSuccessor(Replica replica, Restart restart) {
    InfoReport report = replica.report;
    boolean hasRestarted = report.following().wasNeverLinked() || report.linkDownMillis() < 0;
    return replica.reportedAt >= restart.at() && !hasRestarted && choice.isPromotable(replica);
  }

  /** Whether the replica has writes that its master has lost in the restart. */
  static boolean hasLostWrites(Replica replica, Restart restart) {
    return isLoss(judge(replica, restart));
  }

  /** Whether a server has restarted between two reports, and lacks writes that it had. */
  static boolean isLostBetween(InfoReport before, InfoReport now) {
    Dataset held = new Dataset(before.ids(), before.history().offset(), before.keys());
    return !now.runId().equals(before.runId())
        && !now.isLoading()
        && isLoss(compare(now, before, held, before.following().writesEnd()));
  }

  private static boolean isLoss(Verdict verdict) {
    return verdict != Verdict.INTACT && verdict != Verdict.INCONCLUSIVE;
  }

  private static Verdict judge(Replica replica, Restart restart) {
    Master master = replica.master();
    InfoReport own = replica.report;
    InfoReport before = restart.before();
    // Only what the replica has from the master's previous process can have been lost.
    long held = own.history().commonWith(before.history());
    if (replica.isDown || !own.history().isKnown() || held <= 0) {
      return Verdict.INCONCLUSIVE;
    }
    // A replica that is behind still has keys that the master had deleted before its restart.
    boolean isBehind = held < before.history().offset() && before.keys() >= 0;
    long keys = isBehind ? Math.min(before.keys(), own.keys()) : own.keys();
    return compare(
        master.report,
        master.lastRecognized,
        new Dataset(own.ids(), held, keys),
        own.following().writesEnd());
  }

  /** Compares a restarted server, whose previous process reported {@code last}, with a dataset. */
  private static Verdict compare(InfoReport now, InfoReport last, Dataset held, long writesEnd) {
    // Redis and Valkey with an AOF keep their data through a restart, but drop their IDs.
    boolean keepsIds = !now.origin().mayHaveLostIds() || (now.isMillrace() && last.isMillrace());
    return LostDataRule.judge(
        new Dataset(now.ids(), now.history().offset(), now.keys()),
        Start.of(now.text(), keepsIds),
        held,
        offset -> offset < writesEnd);
  }
}
