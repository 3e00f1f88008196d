package dev.millrace.engine.memory;

/**
 * Key hashes that embed the key's Redis Cluster hash slot:
 *
 * <pre>
 *   63        50 49                                      0
 *   +-----------+----------------------------------------+
 *   |   slot    |   lowest 50 bits of Memory.hash, not 0 |
 *   +-----------+----------------------------------------+
 * </pre>
 *
 * The slot of a command's key can thus be read from its hash without recomputing it. This class is
 * loaded only in cluster mode; see {@link KeyHashing}.
 *
 * <p>Thread-safe.
 */
public final class SlotHashing extends KeyHashing {
  /** Number of bits in a hash slot number. */
  public static final int SLOT_BITS = 14;

  public static final int SLOTS = 1 << SLOT_BITS;

  /** The singleton instance. */
  public static final KeyHashing KEYS = new SlotHashing();

  private static final int SLOT_SHIFT = Long.SIZE - SLOT_BITS;
  private static final long BELOW_SLOT = (1L << SLOT_SHIFT) - 1;
  private static final long EACH_BYTE = 0x0101010101010101L;
  private static final long EACH_SIGN = 0x8080808080808080L;

  private SlotHashing() {}

  @Override
  public long hash(long address, long length) {
    // Never return 0, because that hash value is reserved for commands without a key.
    long belowSlot = Math.max(1, Memory.hash(address, length) & BELOW_SLOT);
    return (long) slot(address, length) << SLOT_SHIFT | belowSlot;
  }

  @Override
  public boolean encodesSlot() {
    return true;
  }

  /** Extracts the slot from a hash produced by {@link #KEYS}. */
  public static int slotOf(long hash) {
    return (int) (hash >>> SLOT_SHIFT);
  }

  /**
   * Returns a key's slot, from 0 to {@link #SLOTS} - 1. Hashes the hash tag (the text between the
   * first opening brace and the next closing one), or the whole key if the tag is missing or empty.
   */
  public static int slot(long address, long length) {
    long end = address + length;
    long tag = find((byte) '{', address, end) + 1;
    if (tag < end) {
      long tagEnd = find((byte) '}', tag, end);
      if (tagEnd > tag && tagEnd < end) {
        return Crc16.of(tag, tagEnd - tag) & (SLOTS - 1);
      }
    }
    return Crc16.of(address, length) & (SLOTS - 1);
  }

  /** Finds a byte, or returns {@code end}. Scans 8 bytes at a time, as most keys have no braces. */
  private static long find(byte wanted, long from, long end) {
    long at = from;
    for (; end - at >= Long.BYTES; at += Long.BYTES) {
      long difference = Memory.getLong(at) ^ wanted * EACH_BYTE;
      // The lowest set bit of the result marks the first matching byte.
      long equal = (difference - EACH_BYTE) & ~difference & EACH_SIGN;
      if (equal != 0) {
        return at + (Long.numberOfTrailingZeros(equal) >>> 3);
      }
    }
    while (at < end && Memory.getByte(at) != wanted) {
      at++;
    }
    return at;
  }
}
