package dev.millrace.engine.sentinel.watch;

import org.jspecify.annotations.Nullable;

/** Formats and parses yes/no options. */
final class YesOrNo {
  private YesOrNo() {}

  static String of(boolean value) {
    return value ? "yes" : "no";
  }

  /** Returns null unless the text is "yes" or "no". */
  static @Nullable Boolean read(String text) {
    return text.equalsIgnoreCase("yes")
        ? Boolean.TRUE
        : text.equalsIgnoreCase("no") ? Boolean.FALSE : null;
  }
}
