package dev.millrace.tools.analysis;

import dev.millrace.tools.aof.KeyText;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options and formats that {@code aof top} and {@code aof keys} share. */
final class ReportOptions {
  private static final int COUNT_MAX = 1000;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec = CommandSpec.create();

  @Option(names = "--json", description = "Print one JSON object instead of tables.")
  private boolean json;

  private int count = 20;

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "The length of each ranking, up to 1000 (default: 20).")
  void count(int rows) {
    if (rows < 1 || rows > COUNT_MAX) {
      throw new ParameterException(spec.commandLine(), "--count must be from 1 to " + COUNT_MAX);
    }
    count = rows;
  }

  int count() {
    return count;
  }

  boolean isJson() {
    return json;
  }

  /** Prints to standard error, so that the result can be piped. */
  void progress(String line) {
    spec.commandLine().getErr().println(line);
  }

  /** Builds a JSON object from alternating names and values, preserving their order. */
  static Map<String, @Nullable Object> object(@Nullable Object... namesAndValues) {
    Map<String, @Nullable Object> object = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      object.put(String.valueOf(namesAndValues[i]), namesAndValues[i + 1]);
    }
    return object;
  }

  /** Returns a key name for a table, showing an empty name as {@code ""}. */
  static String visible(String name) {
    return name.isEmpty() ? "\"\"" : name;
  }

  static String number(long value) {
    return String.format(Locale.ROOT, "%,d", value);
  }

  static String percent(long part, long whole) {
    return String.format(Locale.ROOT, "%.1f %%", 100.0 * part / Math.max(1, whole));
  }

  /**
   * Escapes a raw key name (one char per byte) in the form that {@code millrace history} accepts.
   */
  static String printable(String name) {
    return KeyText.of(name.getBytes(StandardCharsets.ISO_8859_1));
  }
}
