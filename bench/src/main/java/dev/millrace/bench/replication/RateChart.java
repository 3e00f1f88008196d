package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Axis;
import dev.millrace.bench.comparison.LineChart;
import java.util.List;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Draws the writes of each second, with a line for each server. */
final class RateChart {

  private static final int LEFT = 72;
  private static final int TOP = 36;
  private static final int WIDTH = 768;
  private static final int HEIGHT = 250;
  private static final int PANEL_HEIGHT = 316;
  private static final String TITLE = "Writes per second, with an AOF, its rewrites and a replica";

  private RateChart() {}

  static String svg(SequencedMap<String, List<Long>> writes) {
    LineChart chart = new LineChart();
    int top = chart.legend(List.copyOf(writes.keySet()));
    chart.panel(0, top, TITLE, () -> plot(chart, List.copyOf(writes.values())));
    return chart.finish(
        TITLE, top + PANEL_HEIGHT, "Seconds since the peak began. Higher is better.");
  }

  private static void plot(LineChart chart, List<List<Long>> lines) {
    Axis rate = Axis.linear((double) lines.stream().flatMap(List::stream).reduce(0L, Math::max));
    Axis time = Axis.linear(lines.stream().mapToInt(List::size).max().orElseThrow());
    for (double tick : rate.ticks()) {
      chart.gridLine(LEFT, y(rate, tick), WIDTH, format("%,.0f", tick));
    }
    for (double tick : time.ticks()) {
      chart.text(
          x(time, tick), TOP + HEIGHT + LineChart.LINE_HEIGHT, "middle", format("%.0f", tick));
    }
    for (int server = lines.size() - 1; server >= 0; server--) {
      List<Long> line = lines.get(server);
      chart.polyline(
          server,
          IntStream.range(0, line.size())
              .mapToObj(
                  i -> format("%.1f,%.1f", x(time, i + 1), y(rate, line.get(i).doubleValue())))
              .collect(Collectors.joining(" ")));
    }
  }

  private static double x(Axis time, double second) {
    return LEFT + WIDTH * time.height(second);
  }

  private static double y(Axis rate, double writes) {
    return TOP + HEIGHT * (1 - rate.height(writes));
  }
}
