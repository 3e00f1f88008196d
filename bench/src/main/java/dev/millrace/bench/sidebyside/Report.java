package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.comparison.Markdown.table;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Percentile;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.Sample;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Collects the results of a run and writes them as Markdown.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Report {

  private static final List<Figure> FIGURES = List.of(Figure.THROUGHPUT, Figure.CPU_TIME);

  private final Lineup lineup;
  private final Map<String, Comparison> comparisons = new LinkedHashMap<>();
  private final Map<String, List<Figures>> latencies = new LinkedHashMap<>();
  private final List<String> memory = new ArrayList<>();

  Report(Lineup lineup) {
    this.lineup = lineup;
  }

  /** Returns the row with this title, creating it if necessary. */
  Comparison comparison(String title) {
    return comparisons.computeIfAbsent(title, _ -> new Comparison(title, lineup.peerTitles()));
  }

  /** Returns the rows that have at least one measurement. */
  List<Comparison> comparisons() {
    return comparisons.values().stream().filter(each -> each.rounds() > 0).toList();
  }

  void addAtRate(Workload workload, double perSecond, String contender, Histogram micros) {
    Figures run = new Figures();
    Stream.of(Percentile.P50, Percentile.P99, Percentile.P999)
        .forEach(each -> run.put(each.title, each.of(micros) / 1e3, 2));
    String row = format("%s | %,.0f | %s", workload.title(), perSecond, contender);
    latencies.computeIfAbsent(row, _ -> new ArrayList<>()).add(run);
  }

  void addMemory(String contender, MemoryPerKey key) {
    String row = "%s | %,d | **%.1f** | %.1f | %.1f";
    memory.add(
        format(
            row,
            contender,
            key.keys(),
            key.usedBytes(),
            key.allocatedBytes(),
            key.residentBytes()));
  }

  String markdown(String settings) {
    return "## Millrace compared with its peers\n\n"
        + settings
        + "\n"
        + ratiosToBestPeer()
        + ratiosToOthers()
        + details()
        + latency()
        + memory();
  }

  /** One row's results as plain text, for progress output. */
  String progress(Comparison row) {
    StringBuilder text = new StringBuilder();
    for (String contender : lineup.titles()) {
      text.append(
          format(
              "  %-20s %,10.0f/s %s  %7.2f us %s  generator %3.0f %% busy  %s\n",
              contender,
              row.median(contender, Sample::requestsPerSecond),
              plain(row.ratioToBestPeer(contender, Figure.THROUGHPUT)),
              row.median(contender, Sample::cpuMicros),
              plain(row.ratioToBestPeer(contender, Figure.CPU_TIME)),
              100 * row.median(contender, Sample::generatorBusy),
              busiestThreads(row, contender)));
    }
    return text.toString();
  }

  private static String plain(Quartiles ratio) {
    return format("%.2f (%.2f-%.2f)", ratio.median(), ratio.lower(), ratio.upper());
  }

  private String ratiosToBestPeer() {
    List<String> rated = lineup.ratedTitles();
    List<String> rows = new ArrayList<>();
    for (Comparison row : comparisons()) {
      double rate = row.median(row.bestPeer(Figure.THROUGHPUT), Sample::requestsPerSecond);
      double micros = row.median(row.bestPeer(Figure.CPU_TIME), Sample::cpuMicros);
      rows.add(
          format("%s | %,.0f | %.2f", row.title(), rate, micros)
              + ratios(rated, row::ratioToBestPeer));
    }
    String head = Markdown.cells(rated, title -> title + ": requests/s | CPU");
    return table("Ratios to the best peer", "workload | best peer: requests/s | µs" + head, rows);
  }

  private static String ratios(List<String> servers, BiFunction<String, Figure, Quartiles> ratio) {
    return servers.stream()
        .map(server -> Markdown.cells(FIGURES, figure -> ratio.apply(server, figure).markdown()))
        .collect(Collectors.joining());
  }

  private String ratiosToOthers() {
    if (lineup.ours().isEmpty() || lineup.others().isEmpty()) {
      return "";
    }
    String ours = lineup.ours().getFirst().title();
    List<String> others = Lineup.titles(lineup.others());
    List<String> rows = new ArrayList<>();
    for (Comparison row : comparisons()) {
      rows.add(row.title() + ratios(others, (other, figure) -> row.ratio(ours, other, figure)));
    }
    String head =
        "workload" + Markdown.cells(others, title -> "to " + title + ": requests/s | CPU");
    return table("Ratios of " + ours + " to the other contenders", head, rows);
  }

  private String details() {
    List<String> rows = new ArrayList<>();
    for (Comparison row : comparisons()) {
      for (String contender : lineup.titles()) {
        rows.add(
            format(
                "%s | %s | %d | %,.0f | %.2f | %.2f / %.2f | %.2f | %.0f %% | %s",
                row.title(),
                contender,
                row.rounds(),
                row.median(contender, Sample::requestsPerSecond),
                row.median(contender, Sample::cpuMicros),
                row.median(contender, Figure.P50::of) / 1e3,
                row.median(contender, Figure.P99::of) / 1e3,
                row.median(contender, Sample::generatorMicros),
                100 * row.median(contender, Sample::generatorBusy),
                busiestThreads(row, contender)));
      }
    }
    return table(
        "Medians of each server",
        "workload | server | rounds | requests/s | µs | p50 / p99 ms | generator µs"
            + " | generator busy | mean µs by thread",
        rows);
  }

  /** In microseconds per request. */
  private static String busiestThreads(Comparison row, String contender) {
    return row.busiestThreads(contender, sample -> 1e3 * sample.run().requests());
  }

  private String latency() {
    List<String> rows = new ArrayList<>();
    latencies.forEach((row, runs) ->
        rows.add(row + Markdown.cells(runs.getFirst().titles(), Figures.medians(runs)::text)));
    return table(
        "Latency at a constant rate",
        "workload | requests/s | server | p50 ms | p99 ms | p99.9 ms",
        rows);
  }

  private String memory() {
    String head = "server | keys | used_memory bytes | allocator bytes | resident bytes";
    return table("Memory per key", head, memory);
  }
}
