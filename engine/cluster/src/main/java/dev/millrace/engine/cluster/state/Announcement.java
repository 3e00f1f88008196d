package dev.millrace.engine.cluster.state;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * What a node says about itself on the cluster bus.
 *
 * @param master its master's ID; empty for a master
 * @param configEpoch its config epoch, or its master's
 * @param slots its slots, or its master's; not to be modified
 * @param record on a leader, the committed record from which the rest is taken
 */
record Announcement(String master, long configEpoch, BitSet slots, @Nullable SlotRecord record) {
  static Announcement of(SlotRecord record) {
    return new Announcement("", record.configEpoch(), record.slots(), record);
  }

  /** Returns a copy that stays as it is, and has no record. */
  Announcement frozen() {
    return new Announcement(master, configEpoch, (BitSet) slots.clone(), null);
  }
}
