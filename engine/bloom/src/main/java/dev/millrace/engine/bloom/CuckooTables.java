package dev.millrace.engine.bloom;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.MurmurHash;

/**
 * The sub-filters of one cuckoo filter (Fan et al., 2014). Each is an array of buckets, a power of
 * two of them, whose cells hold a one-byte fingerprint or 0. An item can be in either of two
 * buckets, and each follows from the other and the fingerprint.
 *
 * <pre>
 *  head:  items 8 | deletions 8 | bucket size 2 | maximum iterations 2 | expansion 2
 *  slot:  buckets 8
 * </pre>
 *
 * A replica applies commands to its master's bytes, so the order in which cells are tried is part
 * of the format.
 *
 * <p>Static functions over addresses; executor thread.
 */
final class CuckooTables {
  private static final int ITEMS = Layout.HEAD_FIELDS;
  private static final int DELETIONS = ITEMS + 8;
  private static final int BUCKET_SIZE = DELETIONS + 8;
  private static final int ITERATIONS = BUCKET_SIZE + 2;
  private static final int EXPANSION = ITERATIONS + 2;
  private static final int BUCKETS = Layout.SLOT_FIELDS;
  private static final int EMPTY = 0;
  private static final long NONE = -1;

  static final Layout LAYOUT = new Layout(BUCKET_SIZE + 8, BUCKETS + 8);

  private CuckooTables() {}

  static long items(long head) {
    return Memory.getLong(head + ITEMS);
  }

  /** The deletions since the last compaction. */
  static long deletions(long head) {
    return Memory.getLong(head + DELETIONS);
  }

  static int bucketSize(long head) {
    return Short.toUnsignedInt(Memory.getShort(head + BUCKET_SIZE));
  }

  static int iterations(long head) {
    return Short.toUnsignedInt(Memory.getShort(head + ITERATIONS));
  }

  static int expansion(long head) {
    return Short.toUnsignedInt(Memory.getShort(head + EXPANSION));
  }

  static long buckets(long head, int table) {
    return Memory.getLong(LAYOUT.slot(head, table) + BUCKETS);
  }

  static void putOptions(long head, long bucketSize, long iterations, long expansion) {
    Memory.putShort(head + BUCKET_SIZE, (short) bucketSize);
    Memory.putShort(head + ITERATIONS, (short) iterations);
    Memory.putShort(head + EXPANSION, (short) expansion);
  }

  static void putCounts(long head, long items, long deletions) {
    Memory.putLong(head + ITEMS, items);
    Memory.putLong(head + DELETIONS, deletions);
  }

  /** Records the bucket count of the sub-filter that was just appended. */
  static void describeLast(long head) {
    int last = Layout.arrays(head) - 1;
    Memory.putLong(LAYOUT.slot(head, last) + BUCKETS, LAYOUT.bytes(head, last) / bucketSize(head));
  }

  static long hash(long item, int bytes) {
    return MurmurHash.hash64(item, bytes, 0);
  }

  private static int fingerprint(long hash) {
    return (int) Long.remainderUnsigned(hash, 255) + 1;
  }

  private static long otherHash(long hash, int fingerprint) {
    return hash ^ fingerprint * 0x5bd1e995L;
  }

  /** The index of the first cell of a hash's bucket. */
  private static long bucket(long head, int table, long hash) {
    return (hash & buckets(head, table) - 1) * bucketSize(head);
  }

  private static int get(long head, int table, long cell) {
    return Byte.toUnsignedInt(Memory.getByte(LAYOUT.array(head, table) + cell));
  }

  /** Sets a cell, and returns what it held. */
  private static int set(long head, int table, long cell, int value, BlockWalks walks) {
    int before = get(head, table, cell);
    long array = LAYOUT.array(head, table);
    walks.aboutToWrite(array, cell, cell + 1);
    Memory.putByte(array + cell, (byte) value);
    return before;
  }

  private static long findInBucket(long head, int table, long hash, int wanted) {
    long first = bucket(head, table, hash);
    long cells = LAYOUT.array(head, table) + first;
    for (int i = 0, size = bucketSize(head); i < size; i++) {
      if (Memory.getByte(cells + i) == (byte) wanted) {
        return first + i;
      }
    }
    return NONE;
  }

  /** The first cell in an item's two buckets that holds {@code wanted}. */
  private static long find(long head, int table, long hash, int fingerprint, int wanted) {
    long cell = findInBucket(head, table, hash, wanted);
    return cell != NONE ? cell : findInBucket(head, table, otherHash(hash, fingerprint), wanted);
  }

  static boolean contains(long head, long hash) {
    int fingerprint = fingerprint(hash);
    for (int table = Layout.arrays(head) - 1; table >= 0; table--) {
      if (find(head, table, hash, fingerprint, fingerprint) != NONE) {
        return true;
      }
    }
    return false;
  }

  /** Counts an item's fingerprints. As in Redis, they count twice if both buckets are the same. */
  static long count(long head, long hash) {
    int fingerprint = fingerprint(hash);
    long count = 0;
    for (int table = 0; table < Layout.arrays(head); table++) {
      long one = bucket(head, table, hash);
      long other = bucket(head, table, otherHash(hash, fingerprint));
      for (int i = 0; i < bucketSize(head); i++) {
        count += get(head, table, one + i) == fingerprint ? 1 : 0;
        count += get(head, table, other + i) == fingerprint ? 1 : 0;
      }
    }
    return count;
  }

  /** Adds an item. If there is no room, returns false and leaves the filter as it was. */
  static boolean add(long head, long hash, BlockWalks walks) {
    int fingerprint = fingerprint(hash);
    boolean isAdded =
        replace(head, hash, EMPTY, fingerprint, walks)
            || addByEviction(head, hash, fingerprint, walks);
    if (isAdded) {
      Layout.addLong(head + ITEMS, 1);
    }
    return isAdded;
  }

  /** Replaces one cell of an item's buckets, trying the newest sub-filter first. */
  private static boolean replace(long head, long hash, int before, int after, BlockWalks walks) {
    int fingerprint = before == EMPTY ? after : before;
    for (int table = Layout.arrays(head) - 1; table >= 0; table--) {
      long cell = find(head, table, hash, fingerprint, before);
      if (cell != NONE) {
        set(head, table, cell, after, walks);
        return true;
      }
    }
    return false;
  }

  private static boolean addByEviction(long head, long hash, int fingerprint, BlockWalks walks) {
    int table = Layout.arrays(head) - 1;
    int size = bucketSize(head);
    int evicted = fingerprint;
    long at = hash;
    for (int step = 0; step < iterations(head); step++) {
      evicted = set(head, table, bucket(head, table, at) + step % size, evicted, walks);
      at = otherHash(at, evicted);
      long free = findInBucket(head, table, at, EMPTY);
      if (free != NONE) {
        set(head, table, free, evicted, walks);
        return true;
      }
    }
    // Undo the evictions, or the last evicted item would be lost.
    for (int step = iterations(head) - 1; step >= 0; step--) {
      at = otherHash(at, evicted);
      evicted = set(head, table, bucket(head, table, at) + step % size, evicted, walks);
    }
    return false;
  }

  /** Removes one occurrence of an item; returns false if there is none. */
  static boolean delete(long head, long hash, BlockWalks walks) {
    boolean isDeleted = replace(head, hash, fingerprint(hash), EMPTY, walks);
    if (isDeleted) {
      putCounts(head, items(head) - 1, deletions(head) + 1);
    }
    return isDeleted;
  }

  /**
   * Moves a sub-filter's fingerprints to free cells of older ones. Returns whether it is then
   * empty.
   */
  static boolean drain(long head, int table, BlockWalks walks) {
    boolean isEmpty = true;
    for (long cell = 0; cell < LAYOUT.bytes(head, table); cell++) {
      isEmpty &= get(head, table, cell) == EMPTY || moveToOlder(head, table, cell, walks);
    }
    return isEmpty;
  }

  private static boolean moveToOlder(long head, int table, long cell, BlockWalks walks) {
    int fingerprint = get(head, table, cell);
    for (int older = 0; older < table; older++) {
      // An older sub-filter is no larger, so the bucket's index has all the hash bits that it
      // needs.
      long free = find(head, older, cell / bucketSize(head), fingerprint, EMPTY);
      if (free != NONE) {
        set(head, older, free, fingerprint, walks);
        set(head, table, cell, EMPTY, walks);
        return true;
      }
    }
    return false;
  }
}
