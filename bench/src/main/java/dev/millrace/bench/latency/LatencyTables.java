package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.comparison.Markdown.table;
import static java.util.stream.Collectors.joining;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Renders the measurements and ratios as Markdown tables, with one row per load level and server.
 */
record LatencyTables(Lineup lineup, List<Point> points) {
  private static final String RATIOS_HEAD = "load | server | p50 | p99 | p99.9 | CPU";

  String markdown() {
    List<String> all = lineup.titles();
    StringBuilder text =
        new StringBuilder(
            table(
                "Latency and CPU time",
                "load | server | p50 µs | p99 µs | p99.9 µs | % of a core",
                rows(all, LatencyTables::medians)));
    text.append(
        table(
            "Ratios to the best peer",
            RATIOS_HEAD,
            rows(
                lineup.ratedTitles(),
                (point, title) ->
                    ratios(point, figure -> point.rounds().ratioToBestPeer(title, figure)))));
    for (String other : Lineup.titles(lineup.others())) {
      text.append(
          table(
              "Ratios to " + other,
              RATIOS_HEAD,
              rows(
                  Lineup.titles(lineup.ours()),
                  (point, title) ->
                      ratios(point, figure -> point.rounds().ratio(title, other, figure)))));
    }
    return text
        + table(
            "The generator and the server's threads",
            "load | server | answered/s | sent late by µs: p50 / p99 | generator: % of a core"
                + " | mean % of a core by thread",
            rows(all, LatencyTables::details));
  }

  /** Progress output: one line per load level and server. */
  List<String> summary() {
    return rows(lineup.titles(), LatencyTables::medians);
  }

  private List<String> rows(List<String> titles, BiFunction<Point, String, String> cells) {
    List<String> rows = new ArrayList<>();
    for (Point point : points) {
      for (String title : titles) {
        rows.add(point.rounds().title() + " | " + title + " | " + cells.apply(point, title));
      }
    }
    return rows;
  }

  private static String cells(Point point, Function<Figure, String> cell) {
    return Point.FIGURES.stream()
        .map(figure -> point.has(figure) ? cell.apply(figure) : "")
        .collect(joining(" | "));
  }

  private static String medians(Point point, String title) {
    return cells(
        point,
        figure ->
            format(figure == Figure.CPU_SHARE ? "%.2f" : "%,.0f", point.median(title, figure)));
  }

  /**
   * Formats table cells that show a server's latency and CPU usage relative to another server. Adds
   * quartiles if more than one round was measured.
   */
  private static String ratios(Point point, Function<Figure, Quartiles> ratio) {
    return cells(
        point,
        figure ->
            point.rounds().rounds() == 1
                ? format("**%.2f**", ratio.apply(figure).median())
                : ratio.apply(figure).markdown());
  }

  private static String details(Point point, String title) {
    Comparison rounds = point.rounds();
    String generator =
        point.level().isIdle()
            ? " |  | "
            : format(
                "%,.0f | %,.0f / %,.0f | %.0f",
                rounds.median(title, Sample::requestsPerSecond),
                rounds.median(title, sample -> sample.run().sendDelay().p50()),
                rounds.median(title, sample -> sample.run().sendDelay().p99()),
                100 * rounds.median(title, Sample::generatorBusy));
    return generator + " | " + rounds.busiestThreads(title, sample -> sample.run().nanos() / 100.0);
  }
}
