package dev.millrace.engine.glob;

import dev.millrace.engine.memory.Memory;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Redis's glob patterns: {@code *} matches any sequence, {@code ?} any byte, {@code [a-z]} and
 * {@code [^a-z]} are character classes, and {@code \} escapes the next byte. An unclosed class
 * extends to the end of the pattern.
 *
 * <p>The static methods match bytes. They do not allocate, because the executor calls them for
 * every key. Instances match Java strings.
 *
 * <p>Two Redis quirks are preserved, because clients can see them:
 *
 * <ul>
 *   <li>A pattern with more than {@link #STARS_MAX} stars does not match.
 *   <li>In the static methods only, a pattern such as {@code **} or {@code *} does not match the
 *       empty string. Callers handle a single star separately.
 * </ul>
 *
 * <p>On a mismatch, the matcher backtracks only to the last star. That is sufficient for globs, and
 * limits the work to pattern length times string length.
 *
 * <p>Immutable and thread-safe.
 */
public final class GlobPattern {
  /** Redis's nesting limit for stars. */
  static final int STARS_MAX = 1000;

  private final String namePattern;
  private final boolean lowersNames;

  private GlobPattern(String namePattern, boolean lowersNames) {
    this.namePattern = namePattern;
    this.lowersNames = lowersNames;
  }

  /** A case-sensitive pattern for names. */
  public static GlobPattern of(String pattern) {
    return new GlobPattern(pattern, false);
  }

  /** Creates a case-insensitive pattern for names. Case is ignored even for escaped characters. */
  public static GlobPattern ignoringCase(String pattern) {
    return new GlobPattern(pattern.toLowerCase(Locale.ROOT), true);
  }

  /** Whether {@code text} contains a glob metacharacter. */
  public static boolean isPattern(String text) {
    return text.indexOf('*') >= 0 || text.indexOf('?') >= 0 || text.indexOf('[') >= 0;
  }

  /** Whether all of {@code name} matches this pattern. */
  public boolean matches(String name) {
    String string = lowersNames ? name.toLowerCase(Locale.ROOT) : name;
    return matches(namePattern, 0, namePattern.length(), string, 0, string.length(), false);
  }

  /** Whether the bytes at {@code string} match the pattern at {@code pattern}. */
  public static boolean matches(long pattern, int patternLength, long string, int stringLength) {
    return matches(null, pattern, patternLength, null, string, stringLength, false);
  }

  /** Whether {@code string} matches the pattern, ignoring ASCII case. */
  public static boolean matchesIgnoringCase(long pattern, int patternLength, byte[] string) {
    return matches(null, pattern, patternLength, string, 0, string.length, true);
  }

  /** Whether {@code string} matches the pattern. */
  public static boolean matches(long pattern, int patternLength, byte[] string) {
    return matches(null, pattern, patternLength, string, 0, string.length, false);
  }

  /** Whether the pattern is a single star, which matches every key, including the empty one. */
  public static boolean matchesAll(long pattern, int patternLength) {
    return patternLength == 1 && Memory.getByte(pattern) == '*';
  }

  /**
   * The shared matcher. Operands are passed separately to avoid allocation.
   *
   * @param text the pattern; null if it is off-heap at {@code pattern}
   * @param heap the string, in a form that {@link #at} accepts; null if it is off-heap at {@code
   *     string}
   */
  private static boolean matches(
      @Nullable String text,
      long pattern,
      int patternLength,
      @Nullable Object heap,
      long string,
      int stringLength,
      boolean ignoreCase) {
    if (stringLength == 0 && text == null) {
      return patternLength == 0;
    }
    int p = 0;
    int s = 0;
    int stars = 0;
    int afterStar = -1; // pattern index after the last star
    int starFrom = 0; // string index to backtrack to
    while (s < stringLength) {
      int next = p < patternLength ? at(text, pattern, p) : 0;
      if (p < patternLength && next == '*') {
        p = skipStars(text, pattern, patternLength, p);
        if (p == patternLength) {
          return true;
        }
        if (++stars > STARS_MAX) {
          return false;
        }
        afterStar = p;
        starFrom = s;
        continue;
      }
      int matched =
          p == patternLength
              ? -1
              : element(text, pattern, patternLength, p, next, at(heap, string, s), ignoreCase);
      if (matched >= 0) {
        p = matched;
        s++;
      } else if (afterStar >= 0) {
        p = afterStar;
        s = ++starFrom;
      } else {
        return false;
      }
    }
    return skipStars(text, pattern, patternLength, p) == patternLength;
  }

  private static int skipStars(@Nullable String text, long pattern, int patternLength, int from) {
    int p = from;
    while (p < patternLength && at(text, pattern, p) == '*') {
      p++;
    }
    return p;
  }

  /** Matches one byte against the element at {@code p}; returns the next pattern index, or -1. */
  private static int element(
      @Nullable String text,
      long pattern,
      int patternLength,
      int p,
      int first,
      int value,
      boolean ignoreCase) {
    switch (first) {
      case '?':
        return p + 1;
      case '[':
        return inClass(text, pattern, patternLength, p + 1, value, ignoreCase);
      case '\\':
        if (p + 1 < patternLength) {
          return same(at(text, pattern, p + 1), value, ignoreCase) ? p + 2 : -1;
        }
        break;
      default:
        break;
    }
    return same(first, value, ignoreCase) ? p + 1 : -1;
  }

  /**
   * Matches a character class whose body starts at {@code from}; escaped bytes are case-sensitive.
   */
  private static int inClass(
      @Nullable String text,
      long pattern,
      int patternLength,
      int from,
      int value,
      boolean ignoreCase) {
    int p = from;
    boolean inverted = p < patternLength && at(text, pattern, p) == '^';
    if (inverted) {
      p++;
    }
    boolean found = false;
    while (p < patternLength) {
      int b = at(text, pattern, p);
      int left = patternLength - p;
      if (b == '\\' && left >= 2) {
        found |= at(text, pattern, p + 1) == value;
        p += 2;
      } else if (b == ']') {
        p++;
        break;
      } else if (left >= 3 && at(text, pattern, p + 1) == '-') {
        found |= inRange(b, at(text, pattern, p + 2), value, ignoreCase);
        p += 3;
      } else {
        found |= same(b, value, ignoreCase);
        p++;
      }
    }
    return found == inverted ? -1 : p;
  }

  /** Compares bytes as signed, like C's {@code char} on Redis's usual platforms. */
  private static boolean inRange(int a, int b, int value, boolean ignoreCase) {
    int low = Math.min(a, b);
    int high = Math.max(a, b);
    if (ignoreCase) {
      int folded = lower(value);
      return folded >= lower(low) && folded <= lower(high);
    }
    return value >= low && value <= high;
  }

  private static boolean same(int a, int b, boolean ignoreCase) {
    return a == b || (ignoreCase && lower(a) == lower(b));
  }

  private static int lower(int b) {
    return b >= 'A' && b <= 'Z' ? b + 32 : b;
  }

  /**
   * Returns the char or byte at {@code index}.
   *
   * @param heap the {@code String} or {@code byte[]} to read, or null to read off-heap memory
   * @param address the start of the off-heap memory
   */
  private static int at(@Nullable Object heap, long address, int index) {
    if (heap == null) {
      return Memory.getByte(address + index);
    }
    return heap instanceof byte[] bytes ? bytes[index] : ((String) heap).charAt(index);
  }
}
