package dev.millrace.bench.comparison;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * A Markdown table with a row per metric and a column per contender.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Table {
  private static final double MEGABYTE = 1e6;

  private final List<String> contenders = new ArrayList<>();
  private final Map<String, List<String>> rows = new LinkedHashMap<>();

  /** Begins the column of the next contender. */
  public void contender(String title) {
    contenders.add(title);
  }

  /** Sets a metric in the current contender's column. */
  public void put(String metric, String value) {
    List<String> row = rows.computeIfAbsent(metric, name -> new ArrayList<>());
    while (row.size() < contenders.size() - 1) {
      row.add("");
    }
    row.add(value);
  }

  public void put(Figures figures) {
    figures.titles().forEach(title -> put(title, figures.text(title)));
  }

  public void count(String metric, long value) {
    put(metric, Markdown.format("%,d", value));
  }

  public void megabytes(String metric, long bytes) {
    put(metric, Markdown.format("%,.1f", bytes / MEGABYTE));
  }

  public void decimal(String metric, double value) {
    put(metric, Markdown.format("%,.2f", value));
  }

  /** Sets a duration, or "never" if the wait timed out. */
  public void seconds(String metric, OptionalLong nanos) {
    if (nanos.isPresent()) {
      put(metric, Markdown.format("%,.2f", nanos.getAsLong() / 1e9));
    } else {
      put(metric, "never");
    }
  }

  /** Renders the table below the given heading. */
  public String markdown(String head) {
    List<String> lines = new ArrayList<>();
    rows.forEach((metric, values) ->
        lines.add(
            metric
                + " | "
                + String.join(" | ", values)
                + " |".repeat(contenders.size() - values.size())));
    return contenders.isEmpty()
        ? ""
        : head + "\n\n" + Markdown.table("| " + String.join(" | ", contenders), lines);
  }
}
