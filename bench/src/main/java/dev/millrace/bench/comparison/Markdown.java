package dev.millrace.bench.comparison;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Markdown formatting for reports. */
public final class Markdown {
  private Markdown() {}

  /** A table under a heading, or nothing if it has no rows. Cells are separated by {@code |}. */
  public static String table(String title, String head, List<String> rows) {
    return rows.isEmpty() ? "" : "\n### " + title + "\n\n" + table(head, rows);
  }

  static String table(String head, List<String> rows) {
    return head(head) + rows.stream().map(Markdown::line).collect(Collectors.joining());
  }

  /** The first two lines of a table. */
  public static String head(String cells) {
    return line(cells) + "|---|" + "---:|".repeat(cells.split("\\|", -1).length - 1) + "\n";
  }

  /** One further line of a table. */
  public static String row(String cellsFormat, Object... arguments) {
    return line(format(cellsFormat, arguments));
  }

  private static String line(String cells) {
    return "| " + cells.strip() + " |\n";
  }

  /** Formats independently of the default locale. */
  @SuppressWarnings("AnnotateFormatMethod") // @FormatMethod is not on this module's class path
  public static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
