package dev.millrace.engine.bloom;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.MurmurHash;

/**
 * The sub-filters of one scalable Bloom filter, each larger and with a lower error rate than the
 * previous one. Each is one array of a {@link Layout}, with these fields:
 *
 * <pre>
 *  head:  items added 8 | options 4 | growth 4
 *  slot:  capacity 8 | error 8 | bits per item 8 | hashes 8 | items added 8
 * </pre>
 *
 * The fields and the hashing match RedisBloom's RDB format: an item sets bit {@code (a + i * b) mod
 * bits} for each i below the number of hashes, where hash b is seeded with hash a.
 *
 * <p>Static functions over addresses; executor thread.
 */
final class BloomChain {
  static final int OPTION_NO_ROUNDING = 1;
  static final int OPTION_64_BIT = 4;
  static final int OPTION_NO_SCALING = 8;

  static final int FILTERS_MAX = 1000;

  private static final int TOTAL_ITEMS = Layout.HEAD_FIELDS;
  private static final int OPTIONS = TOTAL_ITEMS + 8;
  private static final int GROWTH = OPTIONS + 4;
  private static final int CAPACITY = Layout.SLOT_FIELDS;
  private static final int ERROR = CAPACITY + 8;
  private static final int BITS_PER_ITEM = ERROR + 8;
  private static final int HASHES = BITS_PER_ITEM + 8;
  private static final int ITEMS = HASHES + 8;

  static final Layout LAYOUT = new Layout(GROWTH + 4, ITEMS + 8);

  private static final double LN2 = 0.693147180559945;
  private static final double LN2_SQUARED = 0.480453013918201;
  private static final double TIGHTENING = 0.5;
  private static final long HASH_SEED = 0xc6a4a7935bd1e995L;

  private BloomChain() {}

  static void putOptions(long chain, int options, int growth) {
    Memory.putInt(chain + OPTIONS, options);
    Memory.putInt(chain + GROWTH, growth);
  }

  static long items(long chain) {
    return Memory.getLong(chain + TOTAL_ITEMS);
  }

  static int filters(long chain) {
    return Layout.arrays(chain);
  }

  static int options(long chain) {
    return Memory.getInt(chain + OPTIONS);
  }

  static boolean scales(long chain) {
    return (options(chain) & OPTION_NO_SCALING) == 0;
  }

  static int growth(long chain) {
    return Memory.getInt(chain + GROWTH);
  }

  private static long filter(long chain, int index) {
    return LAYOUT.slot(chain, index);
  }

  static long capacity(long chain, int index) {
    return Memory.getLong(filter(chain, index) + CAPACITY);
  }

  static double error(long chain, int index) {
    return Double.longBitsToDouble(Memory.getLong(filter(chain, index) + ERROR));
  }

  static double bitsPerItem(long chain, int index) {
    return Double.longBitsToDouble(Memory.getLong(filter(chain, index) + BITS_PER_ITEM));
  }

  static int hashes(long chain, int index) {
    return (int) Memory.getLong(filter(chain, index) + HASHES);
  }

  static long bits(long chain, int index) {
    return LAYOUT.bytes(chain, index) * 8;
  }

  static long items(long chain, int index) {
    return Memory.getLong(filter(chain, index) + ITEMS);
  }

  /** Counts items that were added to the last sub-filter. */
  static void countItems(long chain, long items) {
    Layout.addLong(filter(chain, filters(chain) - 1) + ITEMS, items);
    Layout.addLong(chain + TOTAL_ITEMS, items);
  }

  static double bitsPerItem(double error) {
    return Math.abs(Math.log(error) / LN2_SQUARED);
  }

  static int hashes(double bitsPerItem) {
    return (int) Math.ceil(LN2 * bitsPerItem);
  }

  /**
   * The number of bits for a filter, rounded up to a multiple of 64; 0 if it would be too large.
   */
  static long bitsFor(long capacity, double error) {
    double wanted = capacity * bitsPerItem(error);
    if (!(wanted < Layout.ARRAY_BYTES_MAX * 8.0)) {
      return 0;
    }
    return Math.max(1, (long) wanted) + 63 & ~63L;
  }

  /**
   * The first sub-filter's error rate, chosen so that all sub-filters together stay below the
   * requested rate.
   */
  static double firstError(double error, int options) {
    return (options & OPTION_NO_SCALING) != 0 ? error : error * TIGHTENING;
  }

  /** Sets the parameters of the sub-filter that was just appended. */
  static void describeLast(long chain, long capacity, double error, double bitsPerItem) {
    long filter = filter(chain, filters(chain) - 1);
    Memory.putLong(filter + CAPACITY, capacity);
    Layout.putDouble(filter + ERROR, error);
    Layout.putDouble(filter + BITS_PER_ITEM, bitsPerItem);
    Memory.putLong(filter + HASHES, hashes(bitsPerItem));
  }

  /** The capacity of the next sub-filter. */
  static long nextCapacity(long chain) {
    long capacity = capacity(chain, filters(chain) - 1);
    // Use a growth factor of at least 1, because a loaded filter may specify 0.
    int growth = Math.max(1, growth(chain));
    return capacity > Long.MAX_VALUE / growth ? Long.MAX_VALUE : capacity * growth;
  }

  static double nextError(long chain) {
    return error(chain, filters(chain) - 1) * TIGHTENING;
  }

  static boolean isLastFull(long chain) {
    int last = filters(chain) - 1;
    return items(chain, last) >= capacity(chain, last);
  }

  static long firstHash(long address, long bytes) {
    return MurmurHash.hash64(address, bytes, HASH_SEED);
  }

  static long secondHash(long address, long bytes, long first) {
    return MurmurHash.hash64(address, bytes, first);
  }

  static boolean contains(long chain, long first, long second) {
    for (int i = filters(chain) - 1; i >= 0; i--) {
      if (contains(chain, i, first, second)) {
        return true;
      }
    }
    return false;
  }

  private static boolean contains(long chain, int index, long first, long second) {
    long array = LAYOUT.array(chain, index);
    long bits = bits(chain, index);
    int hashes = hashes(chain, index);
    long at = first;
    for (int i = 0; i < hashes; i++) {
      long bit = Long.remainderUnsigned(at, bits);
      if ((Memory.getByte(array + (bit >>> 3)) >>> (int) (bit & 7) & 1) == 0) {
        return false;
      }
      at += second;
    }
    return true;
  }

  /** Adds a new item by setting its bits in the last filter. */
  static void add(long chain, long first, long second, BlockWalks walks) {
    int last = filters(chain) - 1;
    long array = LAYOUT.array(chain, last);
    long bits = bits(chain, last);
    int hashes = hashes(chain, last);
    long at = first;
    for (int i = 0; i < hashes; i++) {
      long bit = Long.remainderUnsigned(at, bits);
      long place = array + (bit >>> 3);
      walks.aboutToWrite(array, bit >>> 3, (bit >>> 3) + 1);
      Memory.putByte(place, (byte) (Memory.getByte(place) | 1 << (int) (bit & 7)));
      at += second;
    }
    countItems(chain, 1);
  }

  /** Whether a stored sub-filter's parameters are consistent. */
  static boolean isValid(
      long capacity, double error, double bitsPerItem, long hashes, long bits, long bytes) {
    return capacity > 0
        && error > 0
        && error < 1
        && bitsPerItem > 0
        && bitsPerItem < 2000
        && hashes == hashes(bitsPerItem)
        && bits == bytes * 8
        && bytes > 0
        && bytes <= Layout.ARRAY_BYTES_MAX;
  }
}
