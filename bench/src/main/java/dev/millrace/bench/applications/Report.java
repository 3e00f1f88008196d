package dev.millrace.bench.applications;

import static dev.millrace.bench.comparison.Markdown.cells;
import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.BarChart;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RatioSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The tables and the chart of a run.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Report {
  /** One application's rounds, and each server's resident memory after them. */
  record Row(Comparison comparison, Map<String, Long> residentBytes) {}

  private final List<String> servers;
  private final List<String> rated;
  private final List<Row> alone = new ArrayList<>();
  private final List<Row> replicated = new ArrayList<>();

  Report(Lineup lineup) {
    this.servers = lineup.titles();
    this.rated = lineup.ratedTitles();
  }

  void add(Row withoutReplica, Row withReplica) {
    alone.add(withoutReplica);
    replicated.add(withReplica);
  }

  String markdown() {
    if (alone.isEmpty()) {
      return "";
    }
    return table("CPU time per operation, µs", Figure.CPU_TIME, "%,.1f")
        + table("Operations per second", Figure.THROUGHPUT, "%,.0f")
        + Markdown.table(
            "Resident memory, MB",
            "application" + cells(servers, server -> server),
            rows().map(this::memory).toList());
  }

  String chart() {
    return BarChart.svg(rows().map(Row::comparison).toList(), rated, "operation");
  }

  private Stream<Row> rows() {
    return Stream.concat(alone.stream(), replicated.stream());
  }

  private String table(String title, Figure figure, String numberFormat) {
    List<String> lines = new ArrayList<>();
    for (Comparison row : rows().map(Row::comparison).toList()) {
      lines.add(
          row.title()
              + cells(servers, server -> format(numberFormat, row.median(server, figure::of)))
              + cells(rated, server -> row.ratioToBestPeer(server, figure).markdown()));
    }
    lines.add("geometric mean, alone" + means(alone, figure));
    lines.add("geometric mean, with a replica" + means(replicated, figure));
    String head =
        cells(servers, server -> server) + cells(rated, server -> server + " / best peer");
    return Markdown.table(title, "application" + head, lines);
  }

  private String means(List<Row> rows, Figure figure) {
    return cells(servers, _ -> "")
        + cells(rated, server -> format("**%.2f**", mean(rows, server, figure)));
  }

  private static double mean(List<Row> rows, String server, Figure figure) {
    Stream<Quartiles> ratios =
        rows.stream().map(row -> row.comparison().ratioToBestPeer(server, figure));
    return RatioSummary.of(ratios.mapToDouble(Quartiles::median)).geometricMean();
  }

  private String memory(Row row) {
    return row.comparison().title()
        + cells(
            servers,
            server -> format("%,d", Objects.requireNonNull(row.residentBytes().get(server)) >> 20));
  }
}
