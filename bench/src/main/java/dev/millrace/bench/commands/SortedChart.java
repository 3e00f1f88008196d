package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Canvas;
import java.util.List;
import java.util.Map;

/**
 * Draws an SVG chart with one thin bar per ratio. Bars extend up or down from 1 on a logarithmic
 * axis. A bar's tooltip names its request.
 */
final class SortedChart {
  private static final int LEFT = 40;
  private static final int BARS_WIDTH = 800;
  private static final int TOP = 30;
  private static final int DOUBLING = 45;

  /** The axis runs from 1/8 to 8; longer bars are clipped. */
  private static final int DOUBLINGS = 3;

  private static final int LINE = Canvas.LINE_HEIGHT;
  private static final int LISTS_TOP = TOP + 2 * DOUBLINGS * DOUBLING + 2 * LINE;
  private static final int LISTED = 6;
  private static final int LABEL_CHARS = 55;

  private SortedChart() {}

  static String svg(List<Map.Entry<String, Double>> ratios) {
    Canvas canvas = new Canvas(List.of());
    String title = "CPU time of " + ratios.size() + " kinds of request, to the better peer's";
    canvas.bold(LEFT, LINE, title);
    for (int power = -DOUBLINGS; power <= DOUBLINGS; power++) {
      String label = (power < 0 ? "1/" : "") + (1 << Math.abs(power));
      canvas.gridLine(LEFT, heightOf(Math.pow(2, power)), BARS_WIDTH, label);
    }
    double width = (double) BARS_WIDTH / ratios.size();
    for (int i = 0; i < ratios.size(); i++) {
      double ratio = ratios.get(i).getValue();
      String path =
          format("M%.1f %.1fV%.1f", LEFT + (i + 0.5) * width, heightOf(1), heightOf(ratio));
      canvas.line(path, 0.9 * width, ratio > 1 ? "#c07a3a" : "#2f8f5b", label(ratios.get(i)));
    }
    List<Map.Entry<String, Double>> rising =
        ratios.stream().sorted(Map.Entry.comparingByValue()).toList();
    list(canvas, "Lowest", rising, LEFT);
    list(canvas, "Highest", rising.reversed(), LEFT + BARS_WIDTH / 2);
    return canvas.finish(title, LISTS_TOP + (LISTED + 1) * LINE, "Lower is better.");
  }

  /** Names the first requests, below the bars. */
  private static void list(
      Canvas canvas, String heading, List<Map.Entry<String, Double>> ratios, int x) {
    canvas.bold(x, LISTS_TOP, heading);
    for (int i = 0; i < Math.min(LISTED, ratios.size()); i++) {
      String label = label(ratios.get(i));
      String shown = label.length() > LABEL_CHARS ? label.substring(0, LABEL_CHARS) + "…" : label;
      canvas.text(x, LISTS_TOP + (i + 1) * LINE, "start", shown);
    }
  }

  private static String label(Map.Entry<String, Double> ratio) {
    return format("%.2f %s", ratio.getValue(), ratio.getKey());
  }

  private static double heightOf(double ratio) {
    return TOP
        + DOUBLING * (DOUBLINGS - Math.clamp(Math.log(ratio) / Math.log(2), -DOUBLINGS, DOUBLINGS));
  }
}
