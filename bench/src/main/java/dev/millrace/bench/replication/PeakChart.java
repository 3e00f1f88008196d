package dev.millrace.bench.replication;

import static dev.millrace.bench.replication.PeakFigure.RATE;

import dev.millrace.bench.comparison.LineChart;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import java.util.List;

/**
 * Draws a bar for each load and server: its operations per second, relative to the best peer's. The
 * longest bar is as long as the axis. Loads with only disturbed runs are left out.
 */
final class PeakChart {
  private static final String TITLE =
      "Write peaks with an AOF and a replica: rate relative to the best peer's";
  private static final int LEFT = 220;
  private static final int BARS_WIDTH = 420;
  private static final int TOP = 34;
  private static final int ROW = 14;
  private static final int GAP = 9;

  private final LineChart chart;
  private final PeakResults results;
  private final List<PeakLoad> loads;
  private final List<String> servers;
  private final int loadHeight;

  /** The length of the best peer's bar. */
  private final double unit;

  /** Needs at least one compared load. */
  PeakChart(PeakResults results) {
    this.results = results;
    loads = results.comparedLoads().stream().filter(load -> !results.isDisturbed(load)).toList();
    servers = Lineup.titles(results.lineup.all());
    chart = new LineChart(servers);
    loadHeight = Math.max(2, servers.size()) * ROW + GAP;
    double longest = 1;
    for (PeakLoad load : loads) {
      for (String server : servers) {
        longest = Math.max(longest, results.ratio(load, server, RATE));
      }
    }
    unit = BARS_WIDTH / longest;
  }

  String svg() {
    int bottom = TOP + loads.size() * loadHeight;
    chart.panel(0, 0, TITLE, () -> plot(bottom));
    return chart.finish(TITLE, bottom + 2 * ROW, caption());
  }

  private void plot(int bottom) {
    for (int i = 0; i < loads.size(); i++) {
      draw(loads.get(i), TOP + i * loadHeight);
    }
    chart.verticalLine(LEFT + unit, TOP - GAP / 2, bottom - TOP);
    chart.text(LEFT + unit, bottom + GAP, "middle", results.reference() + " = 1");
  }

  private void draw(PeakLoad load, int top) {
    chart.bold(LineChart.MARGIN, top + ROW - 2, load.toString());
    chart.text(LineChart.MARGIN, top + 2 * ROW - 1, "start", load.description);
    for (int i = 0; i < servers.size(); i++) {
      String server = servers.get(i);
      double ratio = results.ratio(load, server, RATE);
      String label = server + ": " + RATE.cell(results.figure(load, server, RATE));
      if (results.lineup.ratedTitles().contains(server)) {
        label += " (" + PeakTables.ratio(ratio) + " ×)";
      }
      int y = top + i * ROW;
      chart.bar(i, LEFT, y, ratio * unit, ROW - 2);
      chart.text(LEFT + Math.max(1, ratio) * unit + 6, y + ROW - 3, "start", label);
    }
  }

  private String caption() {
    String caption = "Labels are operations per second.";
    RatioSummary summary = results.summary(servers.getFirst(), RATE);
    if (summary.loads() > 1) {
      caption +=
          Markdown.format(
              " Geometric mean of %d applications, which pipeline: %s ×.",
              summary.loads(), PeakTables.ratio(summary.geometricMean()));
    }
    List<String> omitted =
        results.comparedLoads().stream()
            .filter(results::isDisturbed)
            .map(PeakLoad::toString)
            .toList();
    return omitted.isEmpty()
        ? caption
        : caption + " Counted but not shown, because of steal: " + String.join(", ", omitted) + ".";
  }
}
