package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * Looks up keys in a dict, given only its table's address and size packed into one long ({@link
 * Dict#packed}). This helps when there are thousands of dicts: one long per dict fits in the CPU
 * cache, but their full state blocks do not.
 *
 * <pre>
 *   63     48 47                                  6 5        0
 *   +--------+-------------------------------------+----------+
 *   |   0    | table address (64-byte aligned)     |   log2   |
 *   +--------+-------------------------------------+----------+
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class PackedTable {
  private static final long LOG2_MASK = Bucket.BYTES - 1;

  private PackedTable() {}

  static long of(DictTable table) {
    return table.base | table.log2;
  }

  private static long bucket(long packed, long hash) {
    int log2 = (int) (packed & LOG2_MASK);
    return (packed & ~LOG2_MASK) + ((hash & (1L << log2) - 1) << Bucket.SHIFT);
  }

  private static long fingerprint(long packed, long hash) {
    return DictTable.fingerprint(hash, (int) (packed & LOG2_MASK));
  }

  /** As {@link Dict#find}. */
  public static long find(long packed, Dict.Keys keys, long keyAddress, int keyLength, long hash) {
    long slot =
        Bucket.slotOfKey(
            bucket(packed, hash), fingerprint(packed, hash), keys, keyAddress, keyLength);
    return slot == 0 ? 0 : Memory.getLong(slot) & Bucket.ADDRESS_MASK;
  }

  /**
   * As {@link Dict#touch}.
   *
   * @return a value that the caller must consume, so that the load is not optimized away
   */
  public static long touch(long packed, long hash) {
    return Memory.getLong(bucket(packed, hash));
  }

  /** As {@link Dict#likely}. */
  public static long likely(long packed, long hash) {
    return Bucket.likely(bucket(packed, hash), fingerprint(packed, hash));
  }
}
