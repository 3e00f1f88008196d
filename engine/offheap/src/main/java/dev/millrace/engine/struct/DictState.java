package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/** Accessors for a dict's state block; see {@link Dict#store} for the layout. */
final class DictState {
  private static final int MOVED = 16;
  private static final int LOG2 = 40;
  private static final int NEXT_LOG2 = 44;
  private static final int HALF = Short.SIZE;

  private DictState() {}

  static void putLog2(long state, int log2, int nextLog2) {
    Memory.putByte(state + LOG2, (byte) log2);
    Memory.putByte(state + NEXT_LOG2, (byte) nextLog2);
  }

  private static int log2(long state) {
    return Memory.getByte(state + LOG2);
  }

  private static int nextLog2(long state) {
    return Memory.getByte(state + NEXT_LOG2);
  }

  /**
   * Points two reusable objects at the tables of a stored dict.
   *
   * @param current is set to the dict's current table
   * @param second is set to the rehash target, if a rehash is in progress
   * @return the rehash target, or the current table if there is none
   */
  static DictTable tables(long state, DictTable current, DictTable second) {
    current.set(Memory.getLong(state), log2(state));
    long nextBase = Memory.getLong(state + Long.BYTES);
    if (nextBase == 0) {
      return current;
    }
    second.set(nextBase, nextLog2(state));
    return second;
  }

  /** Returns the first bucket of the chain that holds the entries with this hash. */
  static long bucket(long state, long hash) {
    long index = hash & mask(log2(state));
    if (index >= Memory.getLong(state + MOVED)) {
      return Memory.getLong(state) + (index << Bucket.SHIFT);
    }
    long nextIndex = hash & mask(nextLog2(state));
    return Memory.getLong(state + Long.BYTES) + (nextIndex << Bucket.SHIFT);
  }

  /** The entry that a lookup of this hash will most likely compare first, or 0. */
  static long likely(long state, long hash) {
    return Bucket.likely(bucket(state, hash), fingerprint(state, hash));
  }

  /** Address of the slot whose entry has this key, or 0. */
  static long slotOfKey(long state, Dict.Keys keys, long keyAddress, int keyLength, long hash) {
    return Bucket.slotOfKey(
        bucket(state, hash), fingerprint(state, hash), keys, keyAddress, keyLength);
  }

  private static long fingerprint(long state, long hash) {
    boolean wasMoved = (hash & mask(log2(state))) < Memory.getLong(state + MOVED);
    return DictTable.fingerprint(hash, wasMoved ? nextLog2(state) : log2(state));
  }

  private static long mask(int log2) {
    return (1L << log2) - 1;
  }

  /** Stores the version number of the dict's running snapshot ({@link DictWalk}); 0 for none. */
  static void putWalk(long state, int version) {
    Memory.putShort(state + LOG2 + 2, (short) version);
    Memory.putShort(state + NEXT_LOG2 + 2, (short) (version >>> HALF));
  }

  static int walk(long state) {
    return Memory.getShort(state + LOG2 + 2) & 0xFFFF
        | Memory.getShort(state + NEXT_LOG2 + 2) << HALF;
  }
}
