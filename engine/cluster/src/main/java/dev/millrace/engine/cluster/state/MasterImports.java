package dev.millrace.engine.cluster.state;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The unfinished atomic imports of this replica's Redis or Valkey master. Their keys arrive as
 * ordinary writes, and are a partial copy that a promoted replica must delete.
 *
 * <p>Only slots that the master has announced count. Keys in any other foreign slot may have come
 * by MIGRATE, which a Redis master does not announce, and then exist nowhere else.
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
  private static final Pattern RANGE = Pattern.compile("\\b(\\d{1,5})[ -](\\d{1,5})\\b");

  private final Map<String, BitSet> slotsByImport = new HashMap<>();

  MasterImports() {}

  /** The master has sent CLUSTER SYNCSLOTS with these arguments, joined by spaces. */
  public void heard(String arguments) {
    Matcher start = VALKEY_START.matcher(arguments);
    Matcher end = VALKEY_END.matcher(arguments);
    Matcher task = REDIS_TASK.matcher(arguments);
    if (start.matches()) {
      started(start.group(1), start.group(2));
    } else if (end.matches()) {
      slotsByImport.remove(end.group(1));
    } else if (task.matches() && REDIS_ENDS.contains(task.group(2))) {
      slotsByImport.remove(task.group(1));
    } else if (task.matches()) {
      started(task.group(1), task.group(3));
    }
  }

  private void started(String id, String ranges) {
    BitSet slots = new BitSet();
    for (Matcher range = RANGE.matcher(ranges); range.find(); ) {
      int first = Integer.parseInt(range.group(1));
      int last = Integer.parseInt(range.group(2));
      if (first <= last && last < SlotTable.SLOTS) {
        slots.set(first, last + 1);
      }
    }
    // A slot is in one import at a time, which also bounds the map.
    slotsByImport.values().removeIf(other -> other.isEmpty() || other.intersects(slots));
    slotsByImport.put(id, slots);
  }

  /** The end of an import may be missed: the master has changed, or a full sync has begun. */
  public void clear() {
    slotsByImport.clear();
  }

  /** The slots of all unfinished imports. */
  BitSet slots() {
    BitSet all = new BitSet();
    slotsByImport.values().forEach(all::or);
    return all;
  }
}
