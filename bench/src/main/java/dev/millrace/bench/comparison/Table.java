package dev.millrace.bench.comparison;

import static dev.millrace.bench.comparison.Markdown.cells;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A Markdown table with a row per metric and a column per contender.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Table {

  private final List<String> contenders = new ArrayList<>();
  private final Map<String, Map<String, String>> rows = new LinkedHashMap<>();

  /** Begins the column of the next contender. */
  public void contender(String title) {
    contenders.add(title);
  }

  /** Sets a metric in the current contender's column. */
  public void put(String metric, String value) {
    rows.computeIfAbsent(metric, _ -> new HashMap<>()).put(contenders.getLast(), value);
  }

  public void put(Figures figures) {
    figures.titles().forEach(title -> put(title, figures.text(title)));
  }

  public void count(String metric, long value) {
    put(metric, Markdown.format("%,d", value));
  }

  public void megabytes(String metric, long bytes) {
    put(metric, Markdown.format("%,.1f", bytes / 1e6));
  }

  public void decimal(String metric, double value) {
    put(metric, Markdown.format("%,.2f", value));
  }

  /** Renders the table below the given heading. */
  public String markdown(String heading) {
    List<String> lines = new ArrayList<>();
    rows.forEach((name, row) -> lines.add(name + cells(contenders, c -> row.getOrDefault(c, ""))));
    String head = cells(contenders, title -> title);
    return lines.isEmpty() ? "" : heading + "\n\n" + Markdown.table(head, lines);
  }
}
