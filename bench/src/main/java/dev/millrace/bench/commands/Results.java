package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.RatioSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Collects the measurements, and renders them as tables and a chart.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Results {
  private final List<String> contenders;
  private final Map<Kind, List<Comparison>> rows = new EnumMap<>(Kind.class);

  /**
   * Creates empty results.
   *
   * @param contenders the titles of the servers. The reported ratios compare the first server with
   *     the best reference server
   */
  Results(List<String> contenders) {
    this.contenders = contenders;
  }

  void add(Kind kind, Comparison row) {
    rows.computeIfAbsent(kind, _ -> new ArrayList<>()).add(row);
  }

  double ratio(Comparison row) {
    return row.ratioToBestPeer(contenders.getFirst(), Figure.CPU_TIME).median();
  }

  private List<Comparison> slowestFirst(List<Comparison> comparisons) {
    return comparisons.stream().sorted(Comparator.comparingDouble(this::ratio).reversed()).toList();
  }

  private List<Comparison> all() {
    return slowestFirst(rows.values().stream().flatMap(List::stream).toList());
  }

  String markdown() {
    List<String> summary = new ArrayList<>();
    StringBuilder tables = new StringBuilder();
    String head = "request | " + String.join(" | ", contenders) + " | ratio";
    rows.forEach((kind, comparisons) -> {
      summary.add(summary(kind.title(), comparisons));
      List<String> lines =
          slowestFirst(comparisons).stream().map(row -> line(row, Figure.CPU_TIME)).toList();
      tables.append(Markdown.table(kind.title() + ": µs of CPU time", head, lines));
    });
    if (!rows.isEmpty()) {
      summary.add(summary("All", all()));
    }
    List<String> rates =
        rows.getOrDefault(Kind.APPLICATION, List.of()).stream()
            .map(row -> line(row, Figure.THROUGHPUT))
            .toList();
    return Markdown.table(
            "CPU time, to the better peer's",
            "kind | rows | geometric mean | above 1.0 | highest",
            summary)
        + tables
        + Markdown.table("Applications: per second", head, rates);
  }

  private String summary(String title, List<Comparison> comparisons) {
    return format(
        "%s | %d | %.2f | %d | %.2f",
        title,
        comparisons.size(),
        RatioSummary.of(comparisons.stream().mapToDouble(this::ratio)).geometricMean(),
        comparisons.stream().filter(row -> ratio(row) > 1).count(),
        ratio(slowestFirst(comparisons).getFirst()));
  }

  private String line(Comparison row, Figure figure) {
    String cells =
        contenders.stream()
            .map(each -> row.has(each) ? format("%.2f", row.median(each, figure::of)) : "")
            .collect(Collectors.joining(" | "));
    return format(
        "`%s` | %s | %s",
        row.title().replace("|", "\\|"),
        cells,
        row.ratioToBestPeer(contenders.getFirst(), figure).markdown());
  }

  String chart() {
    return SortedChart.svg(all().stream().map(row -> Map.entry(row.title(), ratio(row))).toList());
  }
}
