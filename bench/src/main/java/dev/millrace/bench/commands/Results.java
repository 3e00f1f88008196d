package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RatioSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Collects the measurements, and renders them as one table, with the worst ratio first.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Results {
  /** A request above this ratio counts as a gap. */
  private static final double GAP = 1.25;

  private record Row(Kind kind, Comparison measured, Quartiles ratio) {}

  private final List<String> contenders;
  private final List<Row> rows = new ArrayList<>();

  /** The ratios compare the first of the {@code contenders} with the best peer. */
  Results(List<String> contenders) {
    this.contenders = contenders;
  }

  /** Adds a row, and returns its ratio. */
  double add(Kind kind, Comparison measured) {
    Figure figure = kind == Kind.TOOL ? Figure.WALL_TIME : Figure.CPU_TIME;
    Quartiles ratio = measured.ratioToBestPeer(contenders.getFirst(), figure);
    rows.add(new Row(kind, measured, ratio));
    rows.sort(Comparator.comparingDouble(row -> -row.ratio.median()));
    return ratio.median();
  }

  String markdown() {
    List<String> summary = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      summarize(kind.title(), rows.stream().filter(row -> row.kind == kind).toList(), summary);
    }
    summarize("All", rows, summary);
    return Markdown.table(
            "CPU time, to the better peer's",
            "kind | rows | geometric mean | above " + GAP + " | highest",
            summary)
        + Markdown.table(
            "Every row: µs of CPU time / of wall time",
            "request | " + String.join(" | ", contenders) + " | ratio",
            rows.stream().map(this::line).toList());
  }

  private static void summarize(String title, List<Row> some, List<String> into) {
    if (!some.isEmpty()) {
      into.add(
          format(
              "%s | %d | %.2f | %d | %.2f",
              title,
              some.size(),
              RatioSummary.of(some.stream().mapToDouble(row -> row.ratio.median())).geometricMean(),
              some.stream().filter(row -> row.ratio.median() > GAP).count(),
              some.getFirst().ratio.median()));
    }
  }

  private String line(Row row) {
    return format(
        "`%s`%s | %s",
        row.measured.title().replace("|", "\\|"),
        Markdown.cells(contenders, each -> cell(row.measured, each)),
        row.ratio.markdown());
  }

  private static String cell(Comparison measured, String contender) {
    return measured.has(contender)
        ? format(
            "%,.2f / %,.2f",
            measured.median(contender, Figure.CPU_TIME::of),
            measured.median(contender, Figure.WALL_TIME::of))
        : "";
  }
}
