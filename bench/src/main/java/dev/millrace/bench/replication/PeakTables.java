package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.cells;

import dev.millrace.bench.comparison.BarChart;
import dev.millrace.bench.comparison.Digits;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RatioSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** The results of a {@link SustainedPeak} as Markdown and as a chart. */
record PeakTables(PeakResults results) {
  private static final String DISTURBED = " (disturbed)";

  private static final List<PeakFigure> FIGURES = List.of(PeakFigure.values());
  private static final List<PeakFigure> COMPARED =
      List.of(
          PeakFigure.RATE,
          PeakFigure.WORST_SECOND,
          PeakFigure.READ_P99,
          PeakFigure.MASTER_CPU,
          PeakFigure.REPLICA_CPU);

  /** The columns of all figures, after one that says which runs they are of. */
  static String head(String runs) {
    return "load | server | " + runs + cells(FIGURES, each -> each.title);
  }

  /** One run, in the columns of the medians. */
  static String row(PeakLoad load, String server, int round, PeakRun run) {
    return row(load, server, round + (run.isDisturbed() ? DISTURBED : ""), run::get);
  }

  private static String row(
      PeakLoad load, String server, String runs, ToDoubleFunction<PeakFigure> value) {
    return String.join(" | ", load.toString(), server, runs)
        + cells(FIGURES, figure -> figure.cell(value.applyAsDouble(figure)));
  }

  String markdown() {
    return medians()
        + COMPARED.stream().map(this::comparison).collect(Collectors.joining())
        + rareRewrites();
  }

  private String rareRewrites() {
    String first = servers().getFirst();
    List<PeakLoad> loads =
        results.comparedLoads().stream()
            .filter(load -> results.runs(load).containsKey(results.rareRewriter()))
            .toList();
    List<String> rows = new ArrayList<>();
    loads.forEach(load -> rows.add(load + " | " + bold(results.ratioToRareRewriter(load, first))));
    RatioSummary summary =
        RatioSummary.of(
            loads.stream()
                .filter(PeakLoad::isApplication)
                .mapToDouble(load -> results.ratioToRareRewriter(load, first)));
    if (summary.loads() > 1) {
      rows.add(
          "geometric mean of the first " + summary.loads() + " | " + bold(summary.geometricMean()));
    }
    return Markdown.table(
        "Compared with rare rewrites: " + PeakFigure.RATE.title,
        "load | " + first + " / " + results.rareRewriter(),
        rows);
  }

  private String medians() {
    List<String> rows = new ArrayList<>();
    for (PeakLoad load : PeakLoad.values()) {
      results
          .runs(load)
          .forEach((server, all) -> {
            List<PeakRun> counted = PeakResults.counted(all);
            String runs = counted.size() + " of " + all.size();
            String mark = counted.getFirst().isDisturbed() ? DISTURBED : "";
            rows.add(row(load, server, runs + mark, each -> results.figure(load, server, each)));
          });
    }
    return Markdown.table("All figures", head("runs"), rows);
  }

  private String comparison(PeakFigure figure) {
    List<String> rows = new ArrayList<>();
    List<PeakLoad> loads = results.comparedLoads();
    loads.stream().filter(PeakLoad::isApplication).forEach(load -> rows.add(ratios(load, figure)));
    int applications = rows.size();
    if (applications > 1) {
      String empty = cells(servers(), _ -> "");
      rows.add(
          "geometric mean of these "
              + applications
              + empty
              + cells(rated(), each -> bold(results.summary(each, figure).geometricMean())));
      rows.add("range" + empty + cells(rated(), each -> range(results.summary(each, figure))));
    }
    loads.stream()
        .filter(load -> !load.isApplication())
        .forEach(load -> rows.add(ratios(load, figure)));
    return Markdown.table(
        "Compared: " + figure.title,
        "load"
            + cells(servers(), server -> server)
            + cells(rated(), server -> server + " / " + results.reference()),
        rows);
  }

  private String ratios(PeakLoad load, PeakFigure figure) {
    return load
        + (results.isDisturbed(load) ? DISTURBED : "")
        + cells(servers(), server -> figure.cell(results.figure(load, server, figure)))
        + cells(rated(), server -> bold(results.ratio(load, server, figure)));
  }

  /** Draws the rates. Loads with only disturbed runs are left out. */
  String chart() {
    List<BarChart.Row> rows = new ArrayList<>();
    List<String> omitted = new ArrayList<>();
    for (PeakLoad load : results.comparedLoads()) {
      if (results.isDisturbed(load)) {
        omitted.add(load.toString());
      } else {
        List<BarChart.Bar> bars = servers().stream().map(server -> bar(load, server)).toList();
        rows.add(new BarChart.Row(load.toString(), load.description, bars));
      }
    }
    String caption = "Labels are operations per second.";
    RatioSummary summary = results.summary(servers().getFirst(), PeakFigure.RATE);
    if (summary.loads() > 1) {
      String mean = " Geometric mean of %d applications, which pipeline: %s ×.";
      caption += Markdown.format(mean, summary.loads(), ratio(summary.geometricMean()));
    }
    if (!omitted.isEmpty()) {
      caption += " Counted but not shown, because of steal: " + String.join(", ", omitted) + ".";
    }
    String title = "Write peaks with an AOF and a replica: rate relative to the best peer's";
    BarChart chart = new BarChart(servers());
    chart.panel(title, results.reference(), rows);
    return chart.finish(title, caption);
  }

  private BarChart.Bar bar(PeakLoad load, String server) {
    double ratio = results.ratio(load, server, PeakFigure.RATE);
    String label = PeakFigure.RATE.cell(results.figure(load, server, PeakFigure.RATE));
    return new BarChart.Bar(
        new Quartiles(ratio, ratio, ratio),
        rated().contains(server) ? label + " (" + ratio(ratio) + " ×)" : label);
  }

  private List<String> servers() {
    return results.lineup.titles();
  }

  private List<String> rated() {
    return results.lineup.ratedTitles();
  }

  private static String range(RatioSummary summary) {
    return ratio(summary.lowest()) + " to " + ratio(summary.highest());
  }

  static String ratio(double value) {
    return Digits.text(value, PeakResults.RATIO_DECIMALS);
  }

  private static String bold(double value) {
    return "**" + ratio(value) + "**";
  }
}
