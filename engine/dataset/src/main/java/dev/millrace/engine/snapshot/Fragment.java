package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;

/**
 * A snapshot saves a large value in contiguous pieces, called fragments. This class reads and
 * writes a fragment's header.
 *
 * <p>Fragments travel to the snapshot thread in {@link SnapshotLane#SLICES} chunks, and can arrive
 * out of order. The header therefore has the ID of the value and a sort key.
 *
 * <pre>
 *   0       4       8      12    16     24    32     40
 *   | value | bytes | kind | gap | high | low | next | the parts, as in a {@link SnapshotChunk} |
 *
 *   bytes           the length of the whole fragment
 *   gap, high, low  its sort key within the value, unless it is CONTINUED
 *   next            in the scratch file: the fragment that continues it, or 0
 * </pre>
 *
 * <p>All methods are static and take the fragment's address.
 */
final class Fragment {
  static final int HEADER_BYTES = 40;
  static final int NEXT = 32;

  /** A fragment that continues the previous fragment of the same value. */
  static final int CONTINUED = 0;

  /**
   * A fragment whose header has a sort key. The key says where in the large value the fragment
   * belongs.
   */
  static final int PLACED = 1;

  /** The final fragment of a large value. Its header has a sort key, as with {@link #PLACED}. */
  static final int LAST = 2;

  private static final int BYTES = 4;
  private static final int KIND = 8;
  private static final int GAP = 12;
  private static final int HIGH = 16;
  private static final int LOW = 24;

  private Fragment() {}

  static void create(long fragment, int value, int kind, int gap, long high, long low) {
    Memory.putInt(fragment, value);
    Memory.putInt(fragment + KIND, kind);
    Memory.putInt(fragment + GAP, gap);
    Memory.putLong(fragment + HIGH, high);
    Memory.putLong(fragment + LOW, low);
    Memory.putLong(fragment + NEXT, 0);
  }

  static int value(long fragment) {
    return Memory.getInt(fragment);
  }

  static int bytes(long fragment) {
    return Memory.getInt(fragment + BYTES);
  }

  static void bytes(long fragment, int bytes) {
    Memory.putInt(fragment + BYTES, bytes);
  }

  static int kind(long fragment) {
    return Memory.getInt(fragment + KIND);
  }

  static int gap(long fragment) {
    return Memory.getInt(fragment + GAP);
  }

  static long high(long fragment) {
    return Memory.getLong(fragment + HIGH);
  }

  static long low(long fragment) {
    return Memory.getLong(fragment + LOW);
  }

  static long next(long fragment) {
    return Memory.getLong(fragment + NEXT);
  }
}
