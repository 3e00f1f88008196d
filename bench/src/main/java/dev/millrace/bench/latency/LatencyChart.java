package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Canvas.LINE_HEIGHT;
import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Axis;
import dev.millrace.bench.comparison.Canvas;
import dev.millrace.bench.comparison.Figure;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;

/**
 * Draws p50, p99, p99.9 and CPU time against load, in four panels with a line for each server. The
 * loads are evenly spaced, because the light ones would otherwise overlap.
 */
final class LatencyChart {
  private static final int PANEL_WIDTH = Canvas.WIDTH / 2;
  private static final int PANEL_HEIGHT = 270;
  private static final int PLOT_LEFT = 62;
  private static final int PLOT_TOP = 36;
  private static final int PLOT_WIDTH = 350;
  private static final int PLOT_HEIGHT = 185;

  private final List<Point> points;
  private final List<String> contenders;
  private final Canvas chart;

  private LatencyChart(List<Point> points, List<String> contenders) {
    this.points = points.stream().sorted(Comparator.comparingDouble(Point::perSecond)).toList();
    this.contenders = contenders;
    this.chart = new Canvas(contenders);
  }

  static String svg(List<Point> points, List<String> contenders) {
    return new LatencyChart(points, contenders).draw();
  }

  private String draw() {
    int top = chart.legend();
    int below = top + PANEL_HEIGHT;
    chart.panel(0, top, "Median latency (p50)", () -> plot(Figure.P50));
    chart.panel(PANEL_WIDTH, top, "p99 latency", () -> plot(Figure.P99));
    chart.panel(0, below, "p99.9 latency", () -> plot(Figure.P999));
    chart.panel(PANEL_WIDTH, below, "CPU time, in percent of a core", () -> plot(Figure.CPU_SHARE));
    boolean hasShares = points.stream().anyMatch(point -> !point.level().share().isEmpty());
    String loads = hasShares ? ", and in percent of the best peer's maximum" : "";
    return chart.finish(
        "Latency and CPU time against load",
        top + 2 * PANEL_HEIGHT,
        "Load in requests per second"
            + loads
            + ". Lower is better; latency is on a logarithmic scale.");
  }

  private void plot(Figure figure) {
    List<Point> shown = points.stream().filter(point -> point.has(figure)).toList();
    if (!shown.isEmpty()) {
      Axis axis = axis(shown, figure);
      for (double tick : axis.ticks()) {
        String label = figure == Figure.CPU_SHARE ? plain(tick) + " %" : duration(tick);
        chart.gridLine(PLOT_LEFT, y(axis, tick), PLOT_WIDTH, label);
      }
      for (int i = 0; i < shown.size(); i++) {
        Point point = shown.get(i);
        int y = PLOT_TOP + PLOT_HEIGHT + LINE_HEIGHT + 2;
        chart.text(x(i, shown), y, "middle", point.level().rate(point.peerMaximum()));
        chart.text(x(i, shown), y + LINE_HEIGHT, "middle", point.level().share());
      }
      // The first contender is drawn last, on top of the others.
      for (int contender = contenders.size() - 1; contender >= 0; contender--) {
        series(contender, shown, figure, axis);
      }
    }
  }

  private Axis axis(List<Point> shown, Figure figure) {
    DoubleSummaryStatistics values =
        shown.stream()
            .flatMapToDouble(
                point -> contenders.stream().mapToDouble(each -> point.median(each, figure)))
            .summaryStatistics();
    return figure == Figure.CPU_SHARE
        ? Axis.linear(values.getMax())
        : Axis.logarithmic(values.getMin(), values.getMax());
  }

  private void series(int contender, List<Point> shown, Figure figure, Axis axis) {
    StringBuilder vertices = new StringBuilder();
    for (int i = 0; i < shown.size(); i++) {
      double x = x(i, shown);
      double y = y(axis, shown.get(i).median(contenders.get(contender), figure));
      vertices.append(format("%.1f,%.1f ", x, y));
      chart.dot(contender, x, y);
    }
    chart.polyline(contender, vertices.toString().strip());
  }

  private static double x(int index, List<Point> shown) {
    return PLOT_LEFT + PLOT_WIDTH * (index + 0.5) / shown.size();
  }

  private static double y(Axis axis, double value) {
    return PLOT_TOP + PLOT_HEIGHT * (1 - axis.height(value));
  }

  private static String duration(double micros) {
    if (micros >= 1e6) {
      return plain(micros / 1e6) + " s";
    }
    return micros >= 1e3 ? plain(micros / 1e3) + " ms" : plain(micros) + " µs";
  }

  private static String plain(double number) {
    return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
  }
}
