package dev.millrace.bench.comparison;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Markdown formatting for reports. */
public final class Markdown {
  private Markdown() {}

  /** A table under a heading, or nothing if it has no rows. Cells are separated by {@code |}. */
  public static String table(String title, String head, List<String> rows) {
    return rows.isEmpty() ? "" : "\n### " + title + "\n\n" + table(head, rows);
  }

  static String table(String head, List<String> rows) {
    String rule = "|---|" + "---:|".repeat(head.split("\\|", -1).length - 1) + "\n";
    return line(head) + rule + rows.stream().map(Markdown::line).collect(Collectors.joining());
  }

  /** The cells that follow a row's first one. */
  public static <T> String cells(Collection<T> columns, Function<T, String> cell) {
    return columns.stream().map(each -> " | " + cell.apply(each)).collect(Collectors.joining());
  }

  /** Lists the names whose amounts exceed the threshold. */
  public static String largestFirst(Map<String, Double> amounts, double threshold) {
    return amounts.entrySet().stream()
        .filter(each -> each.getValue() > threshold)
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .map(each -> format("%s %.2f", each.getKey(), each.getValue()))
        .collect(Collectors.joining(", "));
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
