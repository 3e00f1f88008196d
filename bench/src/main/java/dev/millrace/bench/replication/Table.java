package dev.millrace.bench.replication;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/**
 * A Markdown table with a row per metric and a column per contender.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Table {
  private static final double MEGABYTE = 1e6;

  private final List<String> contenders = new ArrayList<>();
  private final Map<String, List<String>> rows = new LinkedHashMap<>();

  /** Begins the column of the next contender. */
  void contender(String title) {
    contenders.add(title);
  }

  /** Sets a metric in the current contender's column. */
  void put(String metric, String value) {
    List<String> row = rows.computeIfAbsent(metric, name -> new ArrayList<>());
    while (row.size() < contenders.size() - 1) {
      row.add("");
    }
    row.add(value);
  }

  void count(String metric, long value) {
    put(metric, String.format(Locale.ROOT, "%,d", value));
  }

  void megabytes(String metric, long bytes) {
    put(metric, String.format(Locale.ROOT, "%,.1f", bytes / MEGABYTE));
  }

  void decimal(String metric, double value) {
    put(metric, String.format(Locale.ROOT, "%,.2f", value));
  }

  /** Sets a duration, or "never" if the wait timed out. */
  void seconds(String metric, OptionalLong nanos) {
    if (nanos.isPresent()) {
      put(metric, String.format(Locale.ROOT, "%,.2f", nanos.getAsLong() / 1e9));
    } else {
      put(metric, "never");
    }
  }

  /** Renders the table below the given heading. */
  String markdown(String head) {
    StringBuilder text = new StringBuilder(head).append("\n\n| |");
    contenders.forEach(title -> text.append(' ').append(title).append(" |"));
    text.append("\n|---|").append("---:|".repeat(contenders.size())).append('\n');
    rows.forEach((metric, values) -> {
      text.append("| ").append(metric).append(" |");
      values.forEach(value -> text.append(' ').append(value).append(" |"));
      text.append(" |".repeat(contenders.size() - values.size())).append('\n');
    });
    return text.toString();
  }
}
