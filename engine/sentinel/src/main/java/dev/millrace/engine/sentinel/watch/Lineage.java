package dev.millrace.engine.sentinel.watch;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/** The replication IDs that a master, its predecessors and their replicas have reported. */
final class Lineage {
  private static final int IDS_MAX = 1_000;

  private final SequencedSet<String> all = new LinkedHashSet<>();

  /** The IDs under which the current master has written. Each restart may add one. */
  private final SequencedSet<String> current = new LinkedHashSet<>();

  /** Records the IDs of a server that belongs to this master. */
  void add(InfoReport report) {
    report.historyIds().forEach(id -> add(all, id));
  }

  /** Records the ID that the current master writes under. */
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

  /** Whether that server's data descends from any server of this master. */
  boolean isSharedBy(InfoReport report) {
    return report.historyIds().stream().anyMatch(all::contains);
  }

  /** Whether that server has replicated from the current master. */
  boolean isCurrentIn(InfoReport report) {
    return report.historyIds().stream().anyMatch(current::contains);
  }
}
