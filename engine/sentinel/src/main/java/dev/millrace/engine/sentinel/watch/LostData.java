package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Finding;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Detects a master that has restarted without its data, or was replaced by another server. Such a
 * master is treated as down and failed over at once, before its replicas sync with it and lose
 * their data too.
 */
final class LostData {
  private final Clock clock;
  private final Events events;

  LostData(Clock clock, Events events) {
    this.clock = clock;
    this.events = events;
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
    if (isInWindow && master.replicas.stream().anyMatch(one -> hasMore(one, master, restart))) {
      if (!restart.lostData()) {
        master.restart = new Restart(restart.before(), restart.at(), true);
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

  /** Sentinel's table: for which findings of the {@link LostDataRule} it replaces the master. */
  private static boolean hasMore(Replica replica, Master master, Restart restart) {
    InfoReport own = replica.report;
    InfoReport before = restart.before();
    InfoReport now = master.report;
    // Only what the replica has from the master's previous process can have been lost.
    long held = own.history().commonWith(before.history());
    if (replica.isDown || !own.history().isKnown() || held <= 0) {
      return false;
    }
    // A replica that is behind still has keys that the master had deleted before its restart.
    boolean isBehind = held < before.history().offset() && before.keys() >= 0;
    long keys = isBehind ? Math.min(before.keys(), own.keys()) : own.keys();
    Dataset restarted = new Dataset(now.ids(), now.history().offset(), now.keys());
    Finding found = LostDataRule.find(restarted, new Dataset(own.ids(), held, keys));
    // Redis and Valkey with an AOF keep their data through a restart, but drop their IDs.
    boolean keepsIds =
        !now.origin().mayHaveLostIds() || (now.isMillrace() && master.lastRecognized.isMillrace());
    return switch (found.relation()) {
      case CONTINUES -> false;
      case OLDER -> found.hasFewKeys();
      case ANCESTOR, BRANCHED, SIBLING -> found.hasFewKeys() || own.keys() > 0;
      case UNRELATED -> found.hasFewKeys() || (own.keys() > 0 && keepsIds);
    };
  }
}
