package dev.millrace.engine.struct;

import java.util.random.RandomGenerator;

/** Takes samples of the entries in the tables of a dict. */
final class DictSample {
  /**
   * All entries are equally likely to be drawn, as long as no bucket chain has more entries than
   * this. Even at maximum load, fewer than 1 % of chains do.
   */
  private static final int UNIFORM_CHAIN_MAX = 12;

  private static final int TRIES = 100;

  /** Bounds the search in a table that is nearly empty. */
  private static final int BUCKETS_PER_ENTRY_MAX = 20;

  private DictSample() {}

  /** Returns a random entry; the dict must not be empty. */
  static long one(DictSource tables, RandomGenerator random) {
    long buckets = buckets(tables);
    for (int tries = 0; tries < TRIES; tries++) {
      long head = headAt(tables, random.nextLong(buckets));
      int count = Bucket.count(head);
      // Pick a random position in the chain, and start over if there is no entry at that position.
      // This rejection sampling avoids favouring the entries of short chains.
      int draw = random.nextInt(Math.max(UNIFORM_CHAIN_MAX, count));
      if (draw < count) {
        return Bucket.entryAt(head, draw);
      }
    }
    // The table is nearly empty, so use the first non-empty bucket after a random position.
    long start = random.nextLong(buckets);
    for (long i = 0; i < buckets; i++) {
      long head = headAt(tables, (start + i) % buckets);
      int count = Bucket.count(head);
      if (count > 0) {
        return Bucket.entryAt(head, random.nextInt(count));
      }
    }
    throw new IllegalStateException("a dict that is not empty has no entry");
  }

  /** Implements {@link Dict#sample} for a dict with this many entries, which must not be 0. */
  static void some(
      DictSource tables, long size, RandomGenerator random, int wanted, EntrySample into) {
    long buckets = buckets(tables);
    long index = random.nextLong(buckets);
    // Stopping at a number of entries instead would favor those with few neighbors.
    long bucketsPerSample =
        Math.ceilDiv(wanted * Math.min(buckets, BUCKETS_PER_ENTRY_MAX * size), size);
    for (long left = Math.min(buckets, bucketsPerSample); left > 0; left--) {
      into.addChain(headAt(tables, index));
      index = index + 1 == buckets ? 0 : index + 1;
    }
  }

  private static long buckets(DictSource tables) {
    long inCurrent = tables.current().buckets() - tables.firstOfCurrent();
    return inCurrent + (tables.next() == tables.current() ? 0 : tables.next().buckets());
  }

  /**
   * Returns a bucket by index, treating both tables of a rehash as one array. The old table's
   * remaining buckets come first, followed by the new table's buckets.
   */
  private static long headAt(DictSource tables, long index) {
    long inCurrent = tables.current().buckets() - tables.firstOfCurrent();
    return index < inCurrent
        ? tables.current().bucketAt(tables.firstOfCurrent() + index)
        : tables.next().bucketAt(index - inCurrent);
  }
}
