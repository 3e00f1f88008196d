package dev.millrace.engine.sentinel.watch;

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

  private static boolean hasMore(Replica replica, Master master, Restart restart) {
    InfoReport replicaInfo = replica.report;
    InfoReport masterInfo = master.report;
    // Only what the replica has from the master's previous process can have been lost.
    long held = replicaInfo.history().commonWith(restart.before().history());
    long kept = replicaInfo.commonWith(masterInfo);
    if (replica.isDown || !replicaInfo.history().isKnown() || held <= 0 || kept >= held) {
      return false;
    }
    if (replicaInfo.keys() > 0 && hasAnotherDataset(master, replicaInfo, kept)) {
      return true;
    }
    if (masterInfo.keys() < 0 || replicaInfo.keys() < 0) {
      return masterInfo.history().offset() < replicaInfo.history().offset();
    }
    // A replica that is behind still has keys that the master had deleted before its restart.
    InfoReport before = restart.before();
    boolean isBehind = held < before.history().offset() && before.keys() >= 0;
    return masterInfo.keys() * 2
        < (isBehind ? Math.min(before.keys(), replicaInfo.keys()) : replicaInfo.keys());
  }

  /**
   * Whether the IDs show that the master has loaded something else than an earlier state of the
   * replica's dataset under its current ID. An older dump lacks all writes of a whole process.
   *
   * @param kept the offset up to which the two have the same writes; -1 if they share no ID
   */
  private static boolean hasAnotherDataset(Master master, InfoReport replica, long kept) {
    InfoReport report = master.report;
    if (kept >= 0) {
      return report.history().formerEnd() - 1 > kept
          || !report.historyIds().contains(replica.history().id());
    }
    // Redis and Valkey with an AOF keep their data through a restart, but drop their IDs.
    return !report.origin().mayHaveLostIds()
        || (report.isMillrace() && master.lastRecognized.isMillrace());
  }
}
