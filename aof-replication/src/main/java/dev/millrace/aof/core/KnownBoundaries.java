package dev.millrace.aof.core;

import java.util.Arrays;

/**
 * Positions in one segment at which a command begins outside a transaction. A {@code BoundaryScan}
 * can start at any of them. Keeps at most one for each megabyte of the segment (law L7).
 *
 * <p>Thread-safe.
 */
public final class KnownBoundaries {
  private static final long SLOT_BYTES = 1 << 20;

  // An empty slot holds 0, the start of the segment.
  private long[] slots = {};

  public synchronized void add(long position) {
    int slot = (int) (position / SLOT_BYTES);
    if (slot >= slots.length) {
      slots = Arrays.copyOf(slots, Math.max(slot + 1, 2 * slots.length));
    }
    slots[slot] = position;
  }

  /** The nearest known boundary, which is at worst the start of the segment. */
  public synchronized long atOrBefore(long position) {
    for (int slot = (int) Math.min(position / SLOT_BYTES, slots.length - 1); slot >= 0; slot--) {
      if (slots[slot] > 0 && slots[slot] <= position) {
        return slots[slot];
      }
    }
    return 0;
  }
}
