package dev.millrace.engine.keyspace;

import java.util.Arrays;

/**
 * Tells which offset of the replication stream a read depends on: the end of the last change to
 * what it has looked at. The answer may be too high, and is too low only where the AOF already has
 * that change (decision 0005).
 *
 * <p>A key's hash selects a bucket, which holds the offset of its last change and a Bloom filter of
 * its keys. So a read of another key is rarely mistaken for one, even if more keys have changed
 * than there are buckets. Keys of the same name in different databases are not told apart.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class RecentChanges {
  /** The offset of a change that may not be in the replication stream yet. */
  public static final long UNSETTLED = Long.MAX_VALUE;

  /** Stands for the hash of the function libraries, which count as one key. */
  public static final long LIBRARIES = 0;

  private static final int BUCKET_BITS = 12;
  private static final int BUCKETS = 1 << BUCKET_BITS;

  /** The offset and the filter of each bucket, side by side so that they share a cache line. */
  private final long[] buckets = new long[2 * BUCKETS];

  private final int[] unsettled = new int[BUCKETS];
  private int unsettledCount;

  /** The offset of the last change to all keys. While it is unsettled, no other is recorded. */
  private long allOffset = UNSETTLED;

  private long lastOffset = UNSETTLED;
  private long writtenOffset;
  private long seenOffset;
  private boolean isIgnoring;

  RecentChanges() {}

  /**
   * Sets whether changes are ignored, because clients cannot tell if a crash undoes them. A key
   * that has expired, for example, is expired after a restart too.
   */
  public void ignore(boolean value) {
    isIgnoring = value;
  }

  /** Records a change to the key with this hash. */
  public void changed(long hash) {
    if (isIgnoring || allOffset == UNSETTLED) {
      return;
    }
    int at = bucket(hash);
    long offset = buckets[at];
    if (offset != UNSETTLED) {
      if (offset <= writtenOffset) {
        buckets[at + 1] = 0;
      }
      buckets[at] = UNSETTLED;
      unsettled[unsettledCount++] = at;
      lastOffset = UNSETTLED;
    }
    buckets[at + 1] |= filter(hash);
  }

  /** Records a change that may concern any key. */
  public void changedAll() {
    allOffset = UNSETTLED;
    lastOffset = UNSETTLED;
  }

  /** Records a read of the key with this hash, whether or not it exists. */
  public void read(long hash) {
    if (lastOffset <= writtenOffset) {
      return;
    }
    int at = bucket(hash);
    long filter = filter(hash);
    saw((buckets[at + 1] & filter) == filter ? Math.max(buckets[at], allOffset) : allOffset);
  }

  /** Records a read whose result any change may have affected. */
  public void readAll() {
    saw(lastOffset);
  }

  /** Records a read that depends on this offset. */
  public void saw(long offset) {
    seenOffset = Math.max(seenOffset, offset);
  }

  /** Returns the offset that the reads since the last call depend on, or 0. */
  public long takeSeenOffset() {
    long offset = seenOffset;
    seenOffset = 0;
    return offset;
  }

  /**
   * Gives the unsettled changes their offset. They must all be in the replication stream.
   *
   * @param offset the end of the stream's last write
   * @param written how far the AOF is written
   */
  public void settle(long offset, long written) {
    writtenOffset = written;
    if (lastOffset != UNSETTLED) {
      return;
    }
    if (allOffset == UNSETTLED) {
      // After a time as a replica, the buckets may hold the offsets of another history.
      Arrays.fill(buckets, 0);
      allOffset = offset;
    } else {
      for (int i = 0; i < unsettledCount; i++) {
        buckets[unsettled[i]] = offset;
      }
    }
    unsettledCount = 0;
    lastOffset = offset;
  }

  private static int bucket(long hash) {
    return 2 * (int) (hash & (BUCKETS - 1));
  }

  /** Three bits of 64. A shift uses only the lowest six bits of its distance. */
  private static long filter(long hash) {
    long rest = hash >>> BUCKET_BITS;
    return (1L << rest) | (1L << (rest >>> 6)) | (1L << (rest >>> 12));
  }
}
