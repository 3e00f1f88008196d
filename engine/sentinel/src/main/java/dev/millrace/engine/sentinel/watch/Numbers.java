package dev.millrace.engine.sentinel.watch;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses numbers as Redis does. */
final class Numbers {
  private static final Pattern LEADING = Pattern.compile("\\s*([-+]?)([0-9]+)");
  private static final Pattern INTEGER = Pattern.compile("0|-?[1-9][0-9]*");

  /** The largest accepted epoch. A larger one could soon overflow and make elections impossible. */
  private static final long MAX_EPOCH = 1L << 62;

  private Numbers() {}

  /** Parses the numeric prefix of a config or INFO value; 0 if there is none. */
  static long leading(String text) {
    Matcher matcher = LEADING.matcher(text);
    if (!matcher.lookingAt()) {
      return 0;
    }
    boolean isNegative = "-".equals(matcher.group(1));
    try {
      long size = Long.parseLong(String.valueOf(matcher.group(2)));
      return isNegative ? -size : size;
    } catch (NumberFormatException tooLarge) {
      return isNegative ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
  }

  /** Like {@link #leading}, clamped to the range of an int. */
  static int leadingInt(String text) {
    return Math.clamp(leading(text), Integer.MIN_VALUE, Integer.MAX_VALUE);
  }

  /** Parses an untrusted epoch; 0 if it is invalid or out of range. */
  static long epoch(String text) {
    long epoch = leading(text);
    return epoch < 0 || epoch > MAX_EPOCH ? 0 : epoch;
  }

  /** Strictly parses an integer argument; null if it is invalid. */
  static @Nullable Long parseStrict(String text) {
    if (!INTEGER.matcher(text).matches()) {
      return null;
    }
    try {
      return Long.valueOf(text);
    } catch (NumberFormatException tooLarge) {
      return null;
    }
  }
}
