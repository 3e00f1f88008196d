package dev.millrace.bench.comparison;

import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Helpers for writing report files. */
public final class Reports {
  private Reports() {}

  /**
   * Checks that an output file's directory exists, so that a mistyped path fails before the
   * benchmark runs.
   */
  public static void requireDirectoryOf(String option, @Nullable Path file) {
    if (file != null && !Files.isDirectory(file.toAbsolutePath().resolveSibling("."))) {
      throw new IllegalArgumentException(option + ": the directory of " + file + " does not exist");
    }
  }

  /** Escapes text for use in an SVG element. */
  public static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }
}
