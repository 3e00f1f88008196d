package dev.millrace.bench.comparison;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The figures of one run by their titles, in the order in which they were put.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Figures {
  private record Value(double amount, int decimals) {}

  private static final Value MISSING = new Value(Double.NaN, 0);

  private final Map<String, Value> values = new LinkedHashMap<>();

  /** The median of each figure of at least one run. */
  public static Figures medians(List<Figures> runs) {
    Figures medians = new Figures();
    runs.getFirst()
        .values
        .forEach((title, first) -> medians.put(title, of(runs, title).median(), first.decimals));
    return medians;
  }

  public static String medianAndRange(List<Figures> runs, String title) {
    List<Figures> sorted =
        runs.stream().sorted(Comparator.comparingDouble(run -> run.get(title))).toList();
    String range = sorted.getFirst().text(title) + " to " + sorted.getLast().text(title);
    return medians(runs).text(title) + " (" + range + ")";
  }

  public static Quartiles of(List<Figures> runs, String title) {
    return Quartiles.of(runs.stream().mapToDouble(run -> run.get(title)));
  }

  public Figures put(String title, double amount, int decimalsMax) {
    values.put(title, new Value(amount, decimalsMax));
    return this;
  }

  public Figures putAll(String prefix, Figures more) {
    more.values.forEach((title, value) -> values.put(prefix + title, value));
    return this;
  }

  public Figures megabytes(String title, long bytes) {
    return put(title, bytes / 1e6, 1);
  }

  public Set<String> titles() {
    return values.keySet();
  }

  /** Not a number if the run lacks this figure. */
  public double get(String title) {
    return values.getOrDefault(title, MISSING).amount;
  }

  public String text(String title) {
    return Digits.text(get(title), values.getOrDefault(title, MISSING).decimals);
  }
}
