package dev.millrace.tools.aof;

import dev.millrace.engine.memory.Memory;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.datasketches.frequencies.FrequentLongsSketch;

/**
 * The keys with the largest sums of weights, in bounded memory (decision 0063). The sketch counts
 * hashes. A name is kept only once its key outweighs the sketch's error, so rare keys cost no
 * allocation.
 *
 * <p>Owned by: one thread.
 */
final class FrequentKeys {
  /** The sketch fills three quarters of them, so pruning the names frees at least a quarter. */
  private static final int SLOTS = 1 << 14;

  private final FrequentLongsSketch sketch = new FrequentLongsSketch(SLOTS);
  private final Map<Long, Key> names = new HashMap<>();
  private long updates;

  record Key(int database, KeptName name) {}

  /** The true sum is at least {@code min} and at most {@code max}. */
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

  /** The heaviest first. Keys that cannot be told from the error are left out. */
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

  /** The most that a key can have that is not in {@code top(count)}. */
  long unlistedMax(int count) {
    List<Row> rows = top(count + 1);
    return rows.size() > count ? rows.getLast().max() : 2 * sketch.getMaximumError();
  }

  /**
   * Whether a key has twice the mean and more than chance would add, or 20 % of the total and twice
   * the mean of the other keys.
   */
  boolean standsOut() {
    // Once the sketch has overflowed there are more keys than this, and the true mean is lower.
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
