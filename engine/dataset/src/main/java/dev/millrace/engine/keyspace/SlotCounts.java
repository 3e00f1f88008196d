package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.SlotHashing;

/**
 * Counts the keys in each hash slot. Also keeps a total for each group of 128 consecutive slots, so
 * that a search for the n-th key or the next non-empty slot can skip whole groups.
 *
 * <p>Owned by: executor thread.
 */
final class SlotCounts {
  private static final int GROUP_BITS = SlotHashing.SLOT_BITS / 2;
  private static final int GROUP_SLOTS = 1 << GROUP_BITS;

  private final long[] slots = new long[SlotHashing.SLOTS];
  private final long[] groups = new long[SlotHashing.SLOTS >>> GROUP_BITS];
  private long total;

  void add(int slot, int change) {
    slots[slot] += change;
    groups[slot >>> GROUP_BITS] += change;
    total += change;
  }

  long of(int slot) {
    return slots[slot];
  }

  /** The total number of keys. */
  long total() {
    return total;
  }

  /**
   * Returns the slot of the n-th key, counting in slot order.
   *
   * @param number from 0 to {@link #total} - 1
   */
  int slotOfKey(long number) {
    long left = number;
    int group = 0;
    while (left >= groups[group]) {
      left -= groups[group++];
    }
    int slot = group << GROUP_BITS;
    while (left >= slots[slot]) {
      left -= slots[slot++];
    }
    return slot;
  }

  /** The first non-empty slot at or after {@code from}, or {@link SlotHashing#SLOTS}. */
  int nextNonEmpty(int from) {
    int slot = from;
    while (slot < SlotHashing.SLOTS && slots[slot] == 0) {
      boolean groupIsEmpty = groups[slot >>> GROUP_BITS] == 0;
      slot = groupIsEmpty ? (slot | GROUP_SLOTS - 1) + 1 : slot + 1;
    }
    return slot;
  }
}
