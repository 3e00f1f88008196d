package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Reports;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;

/**
 * Draws p50, p99, p99.9 and CPU time against load, in four panels with a line for each server. The
 * loads are evenly spaced, because the light ones would otherwise overlap. Plain SVG 1.1 without a
 * background, in colors that are legible on light and dark pages.
 */
final class LatencyChart {
  private static final int PANEL_WIDTH = 430;
  private static final int PANEL_HEIGHT = 270;
  private static final int PLOT_LEFT = 62;
  private static final int PLOT_TOP = 36;
  private static final int PLOT_WIDTH = 350;
  private static final int PLOT_HEIGHT = 185;
  private static final int MARGIN = 10;
  private static final int LINE_HEIGHT = 16;
  private static final int LEGEND_COLUMNS = 4;
  private static final int LEGEND_ENTRY_WIDTH = 2 * PANEL_WIDTH / LEGEND_COLUMNS;
  private static final int LEGEND_LINE_WIDTH = 32;
  private static final String GRAY = "#7d8590";
  private static final List<String> COLORS =
      List.of("#1f9e63", "#3d8be0", "#e0563f", "#a673d9", "#c28f12", "#d95fa6");

  /** Dash patterns keep the lines distinguishable without color. */
  private static final List<String> DASHES = List.of("none", "9 3", "2 3", "8 3 2 3");

  private final List<Point> points;
  private final List<String> contenders;
  private final StringBuilder svg = new StringBuilder();

  private LatencyChart(List<Point> points, List<String> contenders) {
    this.points = points.stream().sorted(Comparator.comparingDouble(Point::perSecond)).toList();
    this.contenders = contenders;
  }

  static String svg(List<Point> points, List<String> contenders) {
    return new LatencyChart(points, contenders).draw();
  }

  private String draw() {
    int top = MARGIN + Math.ceilDiv(contenders.size(), LEGEND_COLUMNS) * (LINE_HEIGHT + 4);
    int bottom = top + 2 * PANEL_HEIGHT;
    svg.append(
        format(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\""
                + " viewBox=\"0 0 %1$d %2$d\" font-family=\"sans-serif\" font-size=\"12\" fill=\"%s\">\n"
                + "<title>Latency and CPU time against load</title>\n",
            2 * PANEL_WIDTH, bottom + LINE_HEIGHT + MARGIN, GRAY));
    legend();
    panel(0, top, Figure.P50, "Median latency (p50)");
    panel(PANEL_WIDTH, top, Figure.P99, "p99 latency");
    panel(0, top + PANEL_HEIGHT, Figure.P999, "p99.9 latency");
    panel(PANEL_WIDTH, top + PANEL_HEIGHT, Figure.CPU_SHARE, "CPU time, in percent of a core");
    boolean hasShares = points.stream().anyMatch(point -> !point.level().share().isEmpty());
    String loads = hasShares ? ", and in percent of the best peer's maximum" : "";
    text(
        PANEL_WIDTH,
        bottom + MARGIN,
        "middle",
        "Load in requests per second"
            + loads
            + ". Lower is better; latency is on a logarithmic scale.");
    return svg.append("</svg>\n").toString();
  }

  private void legend() {
    for (int i = 0; i < contenders.size(); i++) {
      int x = MARGIN + i % LEGEND_COLUMNS * LEGEND_ENTRY_WIDTH;
      int y = MARGIN + 4 + i / LEGEND_COLUMNS * (LINE_HEIGHT + 4);
      polyline(i, format("%d,%d %d,%d", x, y, x + LEGEND_LINE_WIDTH, y));
      heading(x + LEGEND_LINE_WIDTH + 8, y + 5, color(i), contenders.get(i));
    }
  }

  private void panel(int left, int top, Figure figure, String title) {
    svg.append(format("<g transform=\"translate(%d %d)\">\n", left, top));
    heading(MARGIN, PLOT_TOP - LINE_HEIGHT, GRAY, title);
    List<Point> shown = points.stream().filter(point -> point.has(figure)).toList();
    if (!shown.isEmpty()) {
      Axis axis = axis(shown, figure);
      grid(axis, figure);
      for (int i = 0; i < shown.size(); i++) {
        Point point = shown.get(i);
        int y = PLOT_TOP + PLOT_HEIGHT + LINE_HEIGHT + 2;
        text(x(i, shown), y, "middle", point.level().rate(point.peerMaximum()));
        text(x(i, shown), y + LINE_HEIGHT, "middle", point.level().share());
      }
      // The first contender is drawn last, on top of the others.
      for (int contender = contenders.size() - 1; contender >= 0; contender--) {
        series(contender, shown, figure, axis);
      }
    }
    svg.append("</g>\n");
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

  private void grid(Axis axis, Figure figure) {
    for (double tick : axis.ticks()) {
      double y = y(axis, tick);
      svg.append(
          format(
              "<path d=\"M%d %.1fh%d\" stroke=\"%s\" stroke-opacity=\"0.3\"/>\n",
              PLOT_LEFT, y, PLOT_WIDTH, GRAY));
      text(
          PLOT_LEFT - 6,
          y + 4,
          "end",
          figure == Figure.CPU_SHARE ? plain(tick) + " %" : duration(tick));
    }
  }

  private void series(int contender, List<Point> shown, Figure figure, Axis axis) {
    StringBuilder vertices = new StringBuilder();
    for (int i = 0; i < shown.size(); i++) {
      double x = x(i, shown);
      double y = y(axis, shown.get(i).median(contenders.get(contender), figure));
      vertices.append(format("%.1f,%.1f ", x, y));
      svg.append(
          format(
              "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"3.2\" fill=\"%s\"/>\n", x, y, color(contender)));
    }
    polyline(contender, vertices.toString().strip());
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

  private static String color(int contender) {
    return COLORS.get(contender % COLORS.size());
  }

  private void polyline(int contender, String vertices) {
    svg.append(
        format(
            "<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2.2\" stroke-dasharray=\"%s\"/>\n",
            vertices, color(contender), DASHES.get(contender % DASHES.size())));
  }

  private void heading(int x, int y, String color, String text) {
    svg.append(
        format(
            "<text x=\"%d\" y=\"%d\" font-size=\"14\" font-weight=\"bold\" fill=\"%s\">%s</text>\n",
            x, y, color, Reports.escaped(text)));
  }

  private void text(double x, double y, String anchor, String text) {
    if (!text.isEmpty()) {
      svg.append(
          format(
              "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\">%s</text>\n",
              x, y, anchor, Reports.escaped(text)));
    }
  }
}
