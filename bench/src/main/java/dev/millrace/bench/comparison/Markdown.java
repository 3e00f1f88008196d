package dev.millrace.bench.comparison;

import java.util.List;
import java.util.Locale;

/** Markdown formatting for reports. */
public final class Markdown {
  private Markdown() {}

  /** A table under a heading, or nothing if it has no rows. Cells are separated by {@code |}. */
  public static String table(String title, String head, List<String> rows) {
    if (rows.isEmpty()) {
      return "";
    }
    String rule = "|---|" + "---:|".repeat(head.split("\\|", -1).length - 1);
    return format(
        "\n### %s\n\n| %s |\n%s\n| %s |\n", title, head, rule, String.join(" |\n| ", rows));
  }

  /** Formats independently of the default locale. */
  @SuppressWarnings("AnnotateFormatMethod") // @FormatMethod is not on this module's class path
  public static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
