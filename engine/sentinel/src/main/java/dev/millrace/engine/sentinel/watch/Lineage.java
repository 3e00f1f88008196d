package dev.millrace.engine.sentinel.watch;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/** The replication IDs that a master, its predecessors and their replicas have reported. */
final class Lineage {
  private static final int IDS_MAX = 1_000;

  private final SequencedSet<String> all = new LinkedHashSet<>();

  /** The replication IDs that the current master has used. Each restart may add an ID. */
  private final SequencedSet<String> current = new LinkedHashSet<>();

  /**
   * Records the replication IDs of a server that is known to be the master or one of its replicas.
   */
  void add(InfoReport report) {
    report.historyIds().forEach(id -> add(all, id));
  }

  /** Records the current master's replication ID. */
  void addCurrent(History history) {
    if (history.isKnown()) {
      add(current, history.id());
    }
  }

  private static void add(SequencedSet<String> ids, String id) {
    ids.addLast(id);
    if (ids.size() > IDS_MAX) {
      ids.removeFirst();
    }
  }

  void masterChanged() {
    current.clear();
  }

  boolean isKnown() {
    return !all.isEmpty();
  }

  boolean isCurrentKnown() {
    return !current.isEmpty();
  }

  /**
   * Whether the reporting server shares a replication ID with this master, its predecessors or
   * their replicas.
   */
  boolean isSharedBy(InfoReport report) {
    return report.historyIds().stream().anyMatch(all::contains);
  }

  /** Whether the reporting server has replicated from the current master. */
  boolean isCurrentIn(InfoReport report) {
    return report.historyIds().stream().anyMatch(current::contains);
  }
}
