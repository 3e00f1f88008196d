package dev.millrace.bench.comparison;

import java.util.List;
import java.util.Locale;

/**
 * Draws each server's ratio to the best reference server as a horizontal bar, with whiskers for the
 * quartiles. Throughput is on the left and CPU time on the right. Plain SVG 1.1, in colors that are
 * legible on light and dark pages.
 */
public final class RatioChart {
  private static final int LABEL_WIDTH = 230;
  private static final int BARS_WIDTH = 260;
  private static final int PANEL_WIDTH = BARS_WIDTH + 50;
  private static final int WIDTH = LABEL_WIDTH + 2 * PANEL_WIDTH;
  private static final int LEGEND_ENTRY_WIDTH = 150;
  private static final int TOP = 62;
  private static final int BAR = 11;
  private static final int GAP = 8;
  private static final String GRAY = "#808080";

  private final List<Comparison> rows;
  private final List<String> contenders;
  private final int rowHeight;
  private final int bottom;
  private final StringBuilder svg = new StringBuilder();

  private RatioChart(List<Comparison> rows, List<String> contenders) {
    this.rows = rows;
    this.contenders = contenders;
    this.rowHeight = contenders.size() * BAR + GAP;
    this.bottom = TOP + rows.size() * rowHeight;
  }

  /** Draws the chart. {@code unit} is what the samples count, such as "request". */
  public static String svg(List<Comparison> rows, List<String> contenders, String unit) {
    return new RatioChart(rows, contenders).draw(unit);
  }

  private String draw(String unit) {
    svg.append(
        String.format(
            Locale.ROOT,
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\""
                + " viewBox=\"0 0 %1$d %2$d\" font-family=\"sans-serif\" font-size=\"11\">\n",
            WIDTH,
            bottom + 2 * BAR));
    for (int i = 0; i < contenders.size(); i++) {
      int x = LABEL_WIDTH + i * LEGEND_ENTRY_WIDTH;
      bar(x, GAP, BAR, i);
      text(x + BAR + 4, GAP + BAR - 2, "start", contenders.get(i));
    }
    for (int i = 0; i < rows.size(); i++) {
      text(LABEL_WIDTH - GAP, TOP + (i + 0.5) * rowHeight, "end", rows.get(i).title());
    }
    panel(LABEL_WIDTH, Figure.THROUGHPUT, "Throughput: higher is better");
    panel(LABEL_WIDTH + PANEL_WIDTH, Figure.CPU_TIME, "CPU time per " + unit + ": lower is better");
    return svg.append("</svg>\n").toString();
  }

  private void panel(int left, Figure figure, String title) {
    double largest = 1;
    for (Comparison row : rows) {
      for (String contender : contenders) {
        largest = Math.max(largest, row.ratioToBestPeer(contender, figure).upper());
      }
    }
    double scale = BARS_WIDTH / largest;
    text(left, TOP - 2 * GAP, "start", title);
    for (int row = 0; row < rows.size(); row++) {
      for (int i = 0; i < contenders.size(); i++) {
        Quartiles ratio = rows.get(row).ratioToBestPeer(contenders.get(i), figure);
        int y = TOP + row * rowHeight + i * BAR;
        double middle = y + (BAR - 1) / 2.0;
        bar(left, y, ratio.median() * scale, i);
        line(left + ratio.lower() * scale, middle, left + ratio.upper() * scale, middle);
        String label = String.format(Locale.ROOT, "%.2f", ratio.median());
        text(left + Math.max(1, ratio.upper()) * scale + 4, y + BAR - 2, "start", label);
      }
    }
    line(left + scale, TOP - GAP, left + scale, bottom);
    text(left + scale, bottom + BAR, "middle", "best peer = 1");
  }

  private void bar(int x, int y, double width, int contender) {
    svg.append(
        String.format(
            Locale.ROOT,
            "<rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\" fill-opacity=\"0.75\"/>\n",
            x,
            y,
            width,
            BAR - 1,
            new ServerColors(contenders).of(contender)));
  }

  private void line(double x1, double y1, double x2, double y2) {
    svg.append(
        String.format(
            Locale.ROOT,
            "<line x1=\"%.1f\" y1=\"%.1f\" x2=\"%.1f\" y2=\"%.1f\" stroke=\"%s\"/>\n",
            x1,
            y1,
            x2,
            y2,
            GRAY));
  }

  private void text(double x, double y, String anchor, String text) {
    svg.append(
        String.format(
            Locale.ROOT,
            "<text x=\"%.1f\" y=\"%.1f\" fill=\"%s\" text-anchor=\"%s\">%s</text>\n",
            x,
            y,
            GRAY,
            anchor,
            Reports.escaped(text)));
  }
}
