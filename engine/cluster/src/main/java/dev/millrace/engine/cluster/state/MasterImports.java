package dev.millrace.engine.cluster.state;

import dev.millrace.engine.snapshot.RdbReader;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tracks the atomic slot imports in progress on this replica's Redis or Valkey master. Imported
 * keys reach the replica as ordinary writes. If the replica is promoted mid-import, it must delete
 * this partial copy.
 *
 * <p>The replica deletes keys only for imports that the master has announced. It cannot simply
 * empty every slot that it does not own. Keys may also have arrived by MIGRATE, which a Redis
 * master does not announce, and those keys exist in no other shard.
 *
 * <p>The tracked imports are restored from nodes.conf after a restart, and from the master's RDB
 * after a full sync.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterImports {
  private static final Pattern VALKEY_START =
      Pattern.compile("(?i)establish source \\S+ name (\\S+) slotsrange ([\\d ]+)");
  private static final Pattern VALKEY_END = Pattern.compile("(?is)finish .*?\\bname (\\S+).*");
  private static final Pattern REDIS_TASK =
      Pattern.compile("(?i)conf asm-task (\\w+):\\w+:\\w+:import:([\\w-]+):([\\d -]+)");
  private static final List<String> REDIS_ENDS = List.of("completed", "failed", "canceled");
  private static final Pattern VARIABLE = Pattern.compile("masterImport:(\\w+):(\\d{1,5})");
  private static final Pattern RANGE = Pattern.compile("\\b(\\d{1,5})[ -](\\d{1,5})\\b");

  private final Map<String, BitSet> slotsByImport = new TreeMap<>();

  MasterImports() {}

  /** Handles a CLUSTER SYNCSLOTS from the master, given its arguments joined by spaces. */
  public void onSyncSlots(String arguments) {
    Matcher start = VALKEY_START.matcher(arguments);
    Matcher task = REDIS_TASK.matcher(arguments);
    if (start.matches()) {
      started(start.group(1), start.group(2));
    } else if (task.matches()) {
      started(task.group(1), task.group(3));
    }
    removeIfEnded(arguments);
  }

  /** Like {@link #onSyncSlots}, but ignores the start of an import. */
  public void removeIfEnded(String arguments) {
    Matcher end = VALKEY_END.matcher(arguments);
    Matcher task = REDIS_TASK.matcher(arguments);
    if (end.matches()) {
      slotsByImport.remove(end.group(1));
    } else if (task.matches() && REDIS_ENDS.contains(task.group(2))) {
      slotsByImport.remove(task.group(1));
    }
  }

  /** Rebuilds the state from the RDB's auxiliary fields after a full sync. */
  public void fullSynced(Map<String, String> fields) {
    clear();
    fields.forEach((name, value) -> {
      if (name.equals("cluster-asm-task")) {
        onSyncSlots("conf asm-task " + value);
      } else if (name.startsWith(RdbReader.SLOT_IMPORT_FIELD)) {
        started(name.substring(RdbReader.SLOT_IMPORT_FIELD.length()), value);
      }
    });
  }

  private void started(String id, String ranges) {
    BitSet slots = slotsIn(ranges);
    // Drop overlapping imports: a slot has one import at a time. This also limits the map's size.
    slotsByImport.values().removeIf(other -> other.isEmpty() || other.intersects(slots));
    // The ID becomes part of a variable name in nodes.conf.
    if (id.matches("\\w+")) {
      slotsByImport.put(id, slots);
    }
  }

  private static BitSet slotsIn(String ranges) {
    BitSet slots = new BitSet();
    for (Matcher range = RANGE.matcher(ranges); range.find(); ) {
      int first = Integer.parseInt(range.group(1));
      int last = Integer.parseInt(range.group(2));
      if (first <= last && last < SlotTable.SLOTS) {
        slots.set(first, last + 1);
      }
    }
    return slots;
  }

  /** Called when this node changes its master or is promoted. */
  void clear() {
    slotsByImport.clear();
  }

  /** Formats the imports as nodes.conf variables, one per slot range. */
  List<String> variables() {
    List<String> all = new ArrayList<>();
    slotsByImport.forEach((id, slots) -> {
      for (SlotRange range : SlotRange.of(slots)) {
        all.add("masterImport:" + id + ":" + range.first() + " " + range.last());
      }
    });
    return all;
  }

  /** Reads a masterImport variable of nodes.conf, and ignores any other. */
  void readVariable(String name, long value) {
    Matcher variable = VARIABLE.matcher(name);
    if (variable.matches()) {
      BitSet slots = slotsByImport.computeIfAbsent(variable.group(1), _ -> new BitSet());
      slots.or(slotsIn(variable.group(2) + " " + value));
    }
  }

  /** The slots of all unfinished imports. */
  public BitSet slots() {
    BitSet all = new BitSet();
    slotsByImport.values().forEach(all::or);
    return all;
  }
}
