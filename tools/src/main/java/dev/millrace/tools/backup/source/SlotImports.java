package dev.millrace.tools.backup.source;

import dev.millrace.tools.backup.source.MasterPolls.Report;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Tells from one poll of the masters which slots each one imports. The target's own report is not
 * enough: it may not have replied, and a promoted replica of Redis knows nothing of an import.
 *
 * <p>Owned by: one thread.
 */
final class SlotImports {
  private final Map<String, Report> reports;

  /** The target's ID for each migrating slot that has not been taken yet. */
  private final Map<Integer, String> migrating = new HashMap<>();

  SlotImports(Map<String, Report> reports) {
    this.reports = reports;
    reports.values().forEach(report -> migrating.putAll(report.self().migrating()));
  }

  boolean mayHaveKeys(ClusterNode master) {
    Report report = reports.get(master.id());
    return report == null || report.hasKeys();
  }

  /** Whether the owners of all these slots have replied, and migrate none of them. */
  boolean areClosed(BitSet slots) {
    return slots.stream()
        .allMatch(slot ->
            reports.values().stream()
                .map(Report::self)
                .anyMatch(node -> node.slots().get(slot) && !node.migrating().containsKey(slot)));
  }

  /**
   * Returns the slots that a master imports, and no longer attributes them to other nodes.
   *
   * @param members the IDs by which a source may know the master's shard
   * @param former the slots that its shard imported at the previous poll
   */
  BitSet take(ClusterNode master, Set<String> members, BitSet former) {
    BitSet imported = new BitSet();
    Report report = reports.get(master.id());
    if (report != null) {
      report.self().importing().keySet().forEach(imported::set);
    }
    // A master without slots can have got its keys only by an import, even if that was closed.
    if (report == null || (report.hasKeys() && !master.hasSlots())) {
      imported.or(former);
    }
    migrating.forEach((slot, target) -> {
      if (members.contains(target) || former.get(slot)) {
        imported.set(slot);
      }
    });
    imported.andNot(master.slots());
    migrating.keySet().removeIf(imported::get);
    return imported;
  }
}
