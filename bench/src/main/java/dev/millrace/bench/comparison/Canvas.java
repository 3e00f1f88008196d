package dev.millrace.bench.comparison;

import static dev.millrace.bench.comparison.Markdown.format;

import java.util.List;

/**
 * The elements of every chart. Plain SVG 1.1 without a background, in colors that are legible on
 * light and dark pages.
 */
public final class Canvas {

  public static final int WIDTH = 860;
  public static final int MARGIN = 10;
  public static final int LINE_HEIGHT = 16;

  private static final int LEGEND_COLUMNS = 4;
  private static final int LEGEND_LINE_WIDTH = 32;
  private static final String GRAY = "#7d8590";

  private static final List<String> OTHER_COLORS = List.of("#c28f12", "#d95fa6", "#2aa3b3");

  /** Dash patterns keep the lines distinguishable without color. */
  private static final List<String> DASHES = List.of("none", "9 3", "2 3", "8 3 2 3");

  private final StringBuilder svg = new StringBuilder();
  private final List<String> contenders;

  /** Creates a chart of the servers with these titles, which its methods take by index. */
  public Canvas(List<String> contenders) {
    this.contenders = contenders;
  }

  /** Draws the legend at the top, and returns its height. */
  public int legend() {
    for (int i = 0; i < contenders.size(); i++) {
      int x = MARGIN + i % LEGEND_COLUMNS * WIDTH / LEGEND_COLUMNS;
      int y = MARGIN + 4 + i / LEGEND_COLUMNS * (LINE_HEIGHT + 4);
      polyline(i, format("%d,%d %d,%d", x, y, x + LEGEND_LINE_WIDTH, y));
      bold(x + LEGEND_LINE_WIDTH + 8, y + 5, color(i), contenders.get(i));
    }
    return MARGIN + Math.ceilDiv(contenders.size(), LEGEND_COLUMNS) * (LINE_HEIGHT + 4);
  }

  /** Draws a titled panel, whose content has its own origin. */
  public void panel(int left, int top, String title, Runnable content) {
    add("<g transform='translate(%d %d)'>", left, top);
    bold(MARGIN, LINE_HEIGHT + 4, GRAY, title);
    content.run();
    svg.append("</g>\n");
  }

  /** Draws a thin line, given as SVG path data. */
  public void line(String path) {
    add("<path d='%s' stroke='%s'/>", path, GRAY);
  }

  /** Draws a wide line with a tooltip. */
  public void line(String path, double width, String color, String tooltip) {
    String element =
        "<path d=\"%s\" stroke=\"%s\" stroke-width=\"%.1f\"><title>%s</title></path>\n";
    add(element, path, color, width, escaped(tooltip));
  }

  public void bar(int contender, int left, int top, double width, int height) {
    add(
        "<rect x='%d' y='%d' width='%.1f' height='%d' fill='%s'/>",
        left, top, width, height, color(contender));
  }

  public void polyline(int contender, String vertices) {
    add(
        "<polyline points='%s' fill='none' stroke='%s' stroke-width='2.2' stroke-dasharray='%s'/>",
        vertices, color(contender), DASHES.get(contender % DASHES.size()));
  }

  public void text(double x, double y, String anchor, String text) {
    if (!text.isEmpty()) {
      add("<text x='%.1f' y='%.1f' text-anchor='%s'>%s</text>", x, y, anchor, escaped(text));
    }
  }

  /** Adds a caption below {@code bottom}, and returns the document. */
  public String finish(String title, int bottom, String caption) {
    text(WIDTH / 2.0, bottom + MARGIN, "middle", caption);
    return format(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\""
            + " viewBox=\"0 0 %1$d %2$d\" font-family=\"sans-serif\" font-size=\"12\" fill=\"%s\">\n"
            + "<title>%s</title>\n%s</svg>\n",
        WIDTH, bottom + LINE_HEIGHT + MARGIN, GRAY, title, svg);
  }

  public void bold(int x, int y, String text) {
    bold(x, y, GRAY, text);
  }

  private void bold(int x, int y, String color, String text) {
    add(
        "<text x='%d' y='%d' font-size='14' font-weight='bold' fill='%s'>%s</text>",
        x, y, color, escaped(text));
  }

  /** A server has the same color in every chart. */
  private String color(int contender) {
    return switch (contenders.get(contender)) {
      case "Millrace" -> "#1f9e63";
      case "Millrace on epoll" -> "#3d8be0";
      case String title when title.matches("Redis 8\\S*") -> "#e0563f";
      case String title when title.matches("Valkey \\S+") -> "#a673d9";
      default -> OTHER_COLORS.get(contender % OTHER_COLORS.size());
    };
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }

  /** Adds an element. Its template has single quotes for double ones. */
  private void add(String template, Object... values) {
    svg.append(format(template.replace('\'', '"'), values)).append('\n');
  }
}
