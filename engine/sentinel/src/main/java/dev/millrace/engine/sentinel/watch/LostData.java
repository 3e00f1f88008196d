package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.Collections;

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

  private static boolean hasMore(Replica replica, Master master, Restart restart) {
    InfoReport replicaInfo = replica.report;
    InfoReport masterInfo = master.report;
    boolean holdsOld =
        replicaInfo.history().isKnown() && replicaInfo.history().commonWith(restart.before()) > 0;
    if (replica.isDown || !holdsOld || masterInfo.history().continues(replicaInfo.history())) {
      return false;
    }
    // If the restarted master shares no replication ID with the replica, it has lost its data.
    // Redis and Valkey with an AOF are an exception: a restart keeps their data but drops their
    // IDs.
    boolean losesIds =
        masterInfo.origin().mayHaveLostIds()
            && !(masterInfo.isMillrace() && master.lastRecognized.isMillrace());
    if (!losesIds
        && replicaInfo.keys() > 0
        && Collections.disjoint(masterInfo.historyIds(), replicaInfo.historyIds())) {
      return true;
    }
    boolean haveKeyCounts = masterInfo.keys() >= 0 && replicaInfo.keys() >= 0;
    return haveKeyCounts
        ? masterInfo.keys() * 2 < replicaInfo.keys()
        : masterInfo.history().offset() < replicaInfo.history().offset();
  }
}
