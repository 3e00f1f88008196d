package dev.millrace.bench.comparison;

import static dev.millrace.bench.comparison.Markdown.format;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Draws a horizontal bar for each row and server: its ratio to the best peer, with whiskers for the
 * quartiles. The longest bar of a panel is as long as the axis.
 */
public final class BarChart {
  /** One server's result. Its label follows the server's title. */
  public record Bar(Quartiles ratio, String label) {}

  /** A workload, with a bar for each server. */
  public record Row(String title, String description, List<Bar> bars) {}

  private static final int LEFT = 220;
  private static final int BARS_WIDTH = 420;
  private static final int TOP = 34;
  private static final int LINE = 14;
  private static final int GAP = 9;

  private final Canvas canvas;
  private final List<String> servers;
  private final int rowHeight;
  private int height;

  public BarChart(List<String> servers) {
    this.servers = servers;
    canvas = new Canvas(servers);
    rowHeight = Math.max(2, servers.size()) * LINE + GAP;
  }

  /** Draws throughput and CPU time. {@code unit} is what the samples count, such as "request". */
  public static String svg(List<Comparison> workloads, List<String> servers, String unit) {
    BarChart chart = new BarChart(servers);
    chart.panel("Throughput: higher is better", workloads, Figure.THROUGHPUT);
    chart.panel("CPU time per " + unit + ": lower is better", workloads, Figure.CPU_TIME);
    return chart.finish("Ratios to the best peer", "Medians, with whiskers for the quartiles.");
  }

  private void panel(String title, List<Comparison> workloads, Figure figure) {
    List<Row> rows = new ArrayList<>();
    for (Comparison workload : workloads) {
      List<Bar> bars = new ArrayList<>();
      for (String server : servers) {
        Quartiles ratio = workload.ratioToBestPeer(server, figure);
        bars.add(new Bar(ratio, format("%.2f", ratio.median())));
      }
      String[] name = workload.title().split(", ", 2);
      rows.add(new Row(name[0], name.length > 1 ? name[1] : "", bars));
    }
    panel(title, "best peer", rows);
  }

  /** Adds a panel below the others. */
  public void panel(String title, String reference, List<Row> rows) {
    Stream<Bar> bars = rows.stream().flatMap(row -> row.bars.stream());
    double unit = BARS_WIDTH / bars.mapToDouble(bar -> bar.ratio.upper()).reduce(1, Math::max);
    int bottom = TOP + rows.size() * rowHeight;
    canvas.panel(
        0,
        height,
        title,
        () -> {
          for (int i = 0; i < rows.size(); i++) {
            draw(rows.get(i), TOP + i * rowHeight, unit);
          }
          canvas.line(format("M%.1f %dv%d", LEFT + unit, TOP - GAP / 2, bottom - TOP));
          canvas.text(LEFT + unit, bottom + GAP, "middle", reference + " = 1");
        });
    height += bottom + 2 * LINE;
  }

  private void draw(Row row, int top, double unit) {
    canvas.bold(Canvas.MARGIN, top + LINE - 2, row.title);
    canvas.text(Canvas.MARGIN, top + 2 * LINE - 1, "start", row.description);
    for (int i = 0; i < servers.size(); i++) {
      Quartiles ratio = row.bars.get(i).ratio;
      int y = top + i * LINE;
      canvas.bar(i, LEFT, y, ratio.median() * unit, LINE - 2);
      double end = LEFT + ratio.upper() * unit;
      if (ratio.lower() < ratio.upper()) {
        canvas.line(format("M%.1f %dH%.1f", LEFT + ratio.lower() * unit, y + LINE / 2 - 1, end));
      }
      String label = servers.get(i) + ": " + row.bars.get(i).label;
      canvas.text(Math.max(LEFT + unit, end) + 6, y + LINE - 3, "start", label);
    }
  }

  public String finish(String title, String caption) {
    return canvas.finish(title, height, caption);
  }
}
