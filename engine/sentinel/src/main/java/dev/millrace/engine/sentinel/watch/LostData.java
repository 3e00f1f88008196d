package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.Collections;

/**
 * Notices a master that has come back without its data, or another server in its place. Its
 * replicas would soon be emptied, too, so it counts as down at once, and one of them takes its
 * place.
 */
final class LostData {
  private final Clock clock;
  private final Events events;

  LostData(Clock clock, Events events) {
    this.clock = clock;
    this.events = events;
  }

  /** True while a replica still holds what this master has lost. */
  boolean isSeen(Master master) {
    Restart restart = master.restart;
    if (restart == null || master.report.isLoading()) {
      return false;
    }
    boolean isOpen =
        !master.settings.allowsEmptyMaster
            && clock.since(restart.at()) <= master.settings.failoverTimeout;
    if (isOpen && master.replicas.stream().anyMatch(one -> hasMore(one, master, restart))) {
      if (!restart.lostData()) {
        master.restart = new Restart(restart.before(), restart.at(), true);
        events.tell(Level.WARNING, "+master-lost-data", master);
      }
      return true;
    }
    // What replicas said before the restart may be old.
    if (!isOpen || ReplicaChoice.isInformed(master, restart.at())) {
      master.restart = null;
    }
    return false;
  }

  private static boolean hasMore(Replica replica, Master master, Restart restart) {
    InfoReport its = replica.report;
    InfoReport now = master.report;
    boolean holdsOld = its.history().isKnown() && its.history().commonWith(restart.before()) > 0;
    if (replica.isDown || !holdsOld || now.history().continues(its.history())) {
      return false;
    }
    // Only the AOF of a stock server, whoever loads it, keeps data without its replication IDs.
    boolean losesIds =
        now.origin().mayHaveLostIds() && !(now.isMillrace() && master.lastRecognized.isMillrace());
    if (!losesIds && its.keys() > 0 && Collections.disjoint(now.historyIds(), its.historyIds())) {
      return true;
    }
    boolean tellKeys = now.keys() >= 0 && its.keys() >= 0;
    return tellKeys ? now.keys() * 2 < its.keys() : now.history().offset() < its.history().offset();
  }
}
