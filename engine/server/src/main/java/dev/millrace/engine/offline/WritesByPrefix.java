package dev.millrace.engine.offline;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts writes and written bytes per key pattern; see {@link KeyPrefixes}.
 *
 * <p>Owned by: one thread.
 */
public final class WritesByPrefix implements StreamWrites.Visitor {
  private final KeyPrefixes prefixes = new KeyPrefixes(2);

  /**
   * The exact number of writes and written bytes for one name, such as a key pattern. Each char of
   * the name stands for one byte.
   */
  public record Row(String name, long writes, long bytes) {}

  @Override
  public void key(long address, int length, long bytes) {
    long[] counters = prefixes.countersOf(address, length);
    counters[0]++;
    counters[1] += bytes;
  }

  /** Returns the busiest key patterns; see {@link #topOf}. */
  public List<Row> top(int count) {
    return topOf(prefixes.patterns(), count);
  }

  /**
   * Returns the union of the top {@code count} rows by writes and the top {@code count} rows by
   * bytes, sorted by descending writes.
   *
   * @param pairs maps each name to its write count and byte count
   */
  public static List<Row> topOf(Map<String, long[]> pairs, int count) {
    List<Row> rows = new ArrayList<>();
    pairs.forEach((name, pair) -> rows.add(new Row(name, pair[0], pair[1])));
    Comparator<Row> byWrites = Comparator.comparingLong(Row::writes).reversed();
    return Stream.of(byWrites, Comparator.comparingLong(Row::bytes).reversed())
        .flatMap(order -> rows.stream().sorted(order).limit(count))
        .distinct()
        .sorted(byWrites)
        .toList();
  }
}
