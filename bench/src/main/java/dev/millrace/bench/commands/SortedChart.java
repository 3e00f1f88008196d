package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Reports;
import java.util.List;
import java.util.Map;

/**
 * Draws an SVG chart with one thin bar per ratio. Bars extend up or down from 1 on a logarithmic
 * axis. A bar's tooltip names its request. The colors are legible on light and dark pages.
 */
final class SortedChart {
  private static final int LEFT = 40;
  private static final int BARS_WIDTH = 800;
  private static final int TOP = 30;
  private static final int DOUBLING = 45;

  /** The axis runs from 1/8 to 8; longer bars are clipped. */
  private static final int DOUBLINGS = 3;

  private static final int LINE = 15;
  private static final int LISTS_TOP = TOP + 2 * DOUBLINGS * DOUBLING + 2 * LINE;
  private static final int LISTED = 6;
  private static final int NAME_LENGTH_MAX = 55;

  private SortedChart() {}

  static String svg(List<Map.Entry<String, Double>> ratios) {
    StringBuilder svg = new StringBuilder();
    svg.append(
        format(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %1$d %2$d\""
                + " font-family=\"sans-serif\" font-size=\"11\" fill=\"#808080\">\n"
                + "<text x=\"%d\" y=\"14\">CPU time of %d kinds of request, to the better peer's: lower is better</text>\n",
            LEFT + BARS_WIDTH, LISTS_TOP + (LISTED + 1) * LINE, LEFT, ratios.size()));
    for (int power = -DOUBLINGS; power <= DOUBLINGS; power++) {
      double y = heightOf(Math.pow(2, power));
      svg.append(
          format(
              "<path d=\"M%d %.1fh%d\" stroke=\"#808080\" stroke-opacity=\"0.3\"/><text x=\"%d\" y=\"%.1f\" text-anchor=\"end\">%s</text>\n",
              LEFT,
              y,
              BARS_WIDTH,
              LEFT - 6,
              y + 4,
              (power < 0 ? "1/" : "") + (1 << Math.abs(power))));
    }
    double width = (double) BARS_WIDTH / ratios.size();
    for (int i = 0; i < ratios.size(); i++) {
      double ratio = ratios.get(i).getValue();
      svg.append(
          format(
              "<path d=\"M%.1f %.1fV%.1f\" stroke=\"%s\" stroke-width=\"%.1f\"><title>%.2f %s</title></path>\n",
              LEFT + (i + 0.5) * width,
              heightOf(1),
              heightOf(ratio),
              ratio > 1 ? "#c07a3a" : "#2f8f5b",
              0.9 * width,
              ratio,
              Reports.escaped(ratios.get(i).getKey())));
    }
    List<Map.Entry<String, Double>> rising =
        ratios.stream().sorted(Map.Entry.comparingByValue()).toList();
    svg.append(list("Lowest", rising, LEFT))
        .append(list("Highest", rising.reversed(), LEFT + BARS_WIDTH / 2));
    return svg.append("</svg>\n").toString();
  }

  /** Names the first requests, below the bars. */
  private static String list(String heading, List<Map.Entry<String, Double>> ratios, int x) {
    StringBuilder svg =
        new StringBuilder(
            format(
                "<text x=\"%d\" y=\"%d\" font-weight=\"bold\">%s</text>\n", x, LISTS_TOP, heading));
    for (int i = 0; i < Math.min(LISTED, ratios.size()); i++) {
      String request = ratios.get(i).getKey();
      String name =
          request.length() > NAME_LENGTH_MAX
              ? request.substring(0, NAME_LENGTH_MAX) + "…"
              : request;
      svg.append(
          format(
              "<text x=\"%d\" y=\"%d\">%.2f %s</text>\n",
              x, LISTS_TOP + (i + 1) * LINE, ratios.get(i).getValue(), Reports.escaped(name)));
    }
    return svg.toString();
  }

  private static double heightOf(double ratio) {
    return TOP
        + DOUBLING * (DOUBLINGS - Math.clamp(Math.log(ratio) / Math.log(2), -DOUBLINGS, DOUBLINGS));
  }
}
