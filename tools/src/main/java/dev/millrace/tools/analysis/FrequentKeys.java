package dev.millrace.tools.analysis;

import dev.millrace.engine.memory.Memory;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.datasketches.frequencies.FrequentLongsSketch;

/**
 * Finds the keys with the largest total weight in bounded memory, using a frequent-items sketch
 * (decision 0063). The sketch counts key hashes. A key's name is stored only once its weight
 * exceeds the sketch's error bound, so rare keys cause no allocation.
 *
 * <p>Owned by: one thread.
 */
final class FrequentKeys {
  /**
   * The capacity of both the sketch and the map of key names. A full map keeps only the keys whose
   * weight exceeds the sketch's maximum error. That frees at least 25 % of the map, because the
   * sketch is never more than 75 % full.
   */
  private static final int SLOTS = 1 << 14;

  private final FrequentLongsSketch sketch = new FrequentLongsSketch(SLOTS);
  private final Map<Long, Key> names = new HashMap<>();
  private long updates;

  record Key(int database, KeptName name) {}

  /** A key whose true total weight is between {@code min} and {@code max}, inclusive. */
  record Row(Key key, long min, long max) {}

  void add(int database, long address, int length, long weight) {
    long hash = Memory.hash(address, length) + database;
    long before = sketch.getLowerBound(hash);
    long error = sketch.getMaximumError();
    if (before <= error && before + weight > error) {
      if (names.size() == SLOTS) {
        names.keySet().removeIf(other -> !outweighsError(other));
      }
      names.put(hash, new Key(database, KeptName.of(address, length)));
    }
    sketch.update(hash, weight);
    updates++;
  }

  private boolean outweighsError(long hash) {
    return sketch.getLowerBound(hash) > sketch.getMaximumError();
  }

  long total() {
    return sketch.getStreamLength();
  }

  /**
   * Returns the keys with the largest weights, heaviest first. A key is listed only if its weight
   * exceeds the sketch's maximum error.
   */
  List<Row> top(int count) {
    return names.entrySet().stream()
        .filter(named -> outweighsError(named.getKey()))
        .map(named ->
            new Row(
                named.getValue(),
                sketch.getLowerBound(named.getKey()),
                sketch.getUpperBound(named.getKey())))
        .sorted(
            Comparator.comparingLong(Row::min)
                .reversed()
                .thenComparing(row -> row.key().name().head()))
        .limit(count)
        .toList();
  }

  /** Returns an upper bound on the weight of any key that is not in {@code top(count)}. */
  long unlistedMax(int count) {
    List<Row> rows = top(count + 1);
    return rows.size() > count ? rows.getLast().max() : 2 * sketch.getMaximumError();
  }

  /**
   * Whether the heaviest key is a hot key. It is hot if its weight exceeds 2 × the mean + 6
   * standard deviations. It is also hot if it has over 20 % of the total weight and is over twice
   * as heavy as the average other key. Among more than 12,288 keys, it needs at least 0.016 % of
   * the total.
   */
  boolean hasHotKey() {
    // Once the sketch has overflowed, the number of distinct keys is unknown, so use the sketch's
    // capacity instead. The real number is larger, so the mean is overestimated and the test errs
    // towards "not hot".
    int keys =
        sketch.getMaximumError() == 0 ? sketch.getNumActiveItems() : sketch.getMaximumMapCapacity();
    double mean = (double) total() / keys;
    double deviation = Math.sqrt(mean * total() / updates);
    return top(1).stream()
        .mapToLong(Row::min)
        .anyMatch(sum ->
            sum > 2 * mean + 6 * deviation
                || (sum > 0.2 * total() && sum > 2.0 * (total() - sum) / Math.max(1, keys - 1)));
  }
}
