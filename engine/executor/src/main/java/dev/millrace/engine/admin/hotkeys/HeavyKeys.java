package dev.millrace.engine.admin.hotkeys;

import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Tracks the keys with the highest total weight (CPU time or bytes), in bounded memory (law L7).
 * Each bucket of a hash table runs the Space-Saving algorithm.
 *
 * <p>When a bucket is full, a new key can replace the lightest key and inherit its weight. This
 * lets a key that becomes hot later still be tracked. The inherited weight is not reported, so
 * results are never overestimated. Keys are identified by their hashes.
 *
 * <p>Owned by: executor thread.
 */
final class HeavyKeys {
  static final int NAME_BYTES_MAX = 1024;
  private static final int BUCKETS = 512;
  private static final int WAYS = 4;
  private static final int ADMISSION_ODDS = 16;
  private static final int ENTRIES = BUCKETS * WAYS;

  private final long[] hashes = new long[ENTRIES];
  private final long[] weights = new long[ENTRIES];
  private final long[] inherited = new long[ENTRIES];
  private final int[] lengths = new int[ENTRIES];
  private final byte[][] names = new byte[ENTRIES][32];
  private final SplittableRandom random;
  private long total;

  /** A key's name, one char per byte, and its weight. */
  record Key(String name, long weight) {}

  HeavyKeys(SplittableRandom random) {
    this.random = random;
  }

  void add(long hash, long address, int length, long weight) {
    total += weight;
    int first = ((int) hash & (BUCKETS - 1)) * WAYS;
    // Search the bucket for the key, and also find the entry with the lowest weight. Weight and
    // index are packed into one long, so that Math.min tracks both without an unpredictable branch.
    long lightest = Long.MAX_VALUE;
    for (int way = 0; way < WAYS; way++) {
      if (hashes[first + way] == hash) {
        weights[first + way] += weight;
        return;
      }
      lightest = Math.min(lightest, weights[first + way] * WAYS + way);
    }
    // The key is not tracked yet. Tracking it means evicting the bucket's lowest-weight key, which
    // is expensive. So if the new key weighs far less than that key, evict only with probability
    // 1/ADMISSION_ODDS. A hot key gets many chances, so it is soon tracked anyway.
    if (weight * ADMISSION_ODDS < lightest / WAYS && random.nextInt(ADMISSION_ODDS) != 0) {
      return;
    }
    int entry = first + (int) (lightest & (WAYS - 1));
    hashes[entry] = hash;
    inherited[entry] = weights[entry];
    weights[entry] += weight;
    lengths[entry] = length;
    int kept = Math.min(length, NAME_BYTES_MAX);
    if (names[entry].length < kept) {
      names[entry] = new byte[Math.min(2 * kept, NAME_BYTES_MAX)];
    }
    Memory.get(address, names[entry], 0, kept);
  }

  long total() {
    return total;
  }

  /**
   * Returns up to {@code count} keys with the highest weight (CPU time or bytes), highest first.
   */
  List<Key> top(int count) {
    return IntStream.range(0, ENTRIES)
        .filter(entry -> ownWeight(entry) > 0)
        .boxed()
        .sorted(Comparator.comparingLong(this::ownWeight).reversed())
        .limit(count)
        .map(entry -> new Key(name(entry), ownWeight(entry)))
        .toList();
  }

  private long ownWeight(int entry) {
    return weights[entry] - inherited[entry];
  }

  /** Returns a tracked key's name. A long name is truncated as in SLOWLOG. */
  private String name(int entry) {
    int kept = Math.min(lengths[entry], NAME_BYTES_MAX);
    String name = new String(names[entry], 0, kept, StandardCharsets.ISO_8859_1);
    return kept == lengths[entry]
        ? name
        : name + "... (" + (lengths[entry] - kept) + " more bytes)";
  }
}
