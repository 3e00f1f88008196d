package dev.millrace.engine.script;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/**
 * C-compatible number conversion: {@code strtod(3)}, which parses the longest numeric prefix, and
 * {@code printf("%g")}.
 */
final class CNumbers {
  private CNumbers() {}

  /** A finite number as {@code printf("%.<precision>g")} writes it. */
  static String text(double value, int precision) {
    if (value == 0) {
      return 1 / value < 0 ? "-0" : "0";
    }
    MathContext kept = new MathContext(precision, RoundingMode.HALF_EVEN);
    BigDecimal rounded = new BigDecimal(value).round(kept).stripTrailingZeros();
    String digits = rounded.unscaledValue().abs().toString();
    int exponent = digits.length() - 1 - rounded.scale();
    StringBuilder text = new StringBuilder(28);
    if (value < 0) {
      text.append('-');
    }
    if (exponent < -4 || exponent >= precision) {
      text.append(digits.charAt(0));
      if (digits.length() > 1) {
        text.append('.').append(digits, 1, digits.length());
      }
      int size = Math.abs(exponent);
      text.append('e').append(exponent < 0 ? '-' : '+').append(size < 10 ? "0" : "").append(size);
    } else if (exponent < 0) {
      text.append("0.").append("0".repeat(-exponent - 1)).append(digits);
    } else if (digits.length() <= exponent + 1) {
      text.append(digits).append("0".repeat(exponent + 1 - digits.length()));
    } else {
      text.append(digits, 0, exponent + 1).append('.').append(digits.substring(exponent + 1));
    }
    return text.toString();
  }

  private static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isHex(int c) {
    return Character.digit(c, 16) >= 0 && c < 128;
  }

  /** Whether the text at {@code from} matches a lowercase word, ignoring case. */
  static boolean isWord(LuaBytes text, int from, String word) {
    for (int i = 0; i < word.length(); i++) {
      if ((text.at(from + i) | 0x20) != word.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  /** Where the number that begins at {@code from} ends; {@code from} when there is none. */
  static int end(LuaBytes text, int from) {
    int p = from;
    if (text.at(p) == '-' || text.at(p) == '+') {
      p++;
    }
    if (isWord(text, p, "infinity")) {
      return p + 8;
    }
    if (isWord(text, p, "inf") || isWord(text, p, "nan")) {
      return p + 3;
    }
    boolean hex =
        text.at(p) == '0'
            && (text.at(p + 1) | 0x20) == 'x'
            && (isHex(text.at(p + 2)) || (text.at(p + 2) == '.' && isHex(text.at(p + 3))));
    if (hex) {
      p += 2;
    }
    int digits = 0;
    while (hex ? isHex(text.at(p)) : isDigit(text.at(p))) {
      p++;
      digits++;
    }
    if (text.at(p) == '.') {
      int fraction = p + 1;
      while (hex ? isHex(text.at(fraction)) : isDigit(text.at(fraction))) {
        fraction++;
        digits++;
      }
      if (digits > 0) {
        p = fraction;
      }
    }
    if (digits == 0) {
      return from;
    }
    if ((text.at(p) | 0x20) == (hex ? 'p' : 'e')) {
      int exponent = p + 1;
      if (text.at(exponent) == '-' || text.at(exponent) == '+') {
        exponent++;
      }
      if (isDigit(text.at(exponent))) {
        while (isDigit(text.at(exponent))) {
          exponent++;
        }
        p = exponent;
      }
    }
    return p;
  }

  /** Parses a number whose extent was found by {@link #end}. */
  static double parse(LuaBytes text, int from, int end) {
    boolean minus = text.at(from) == '-';
    int p = minus || text.at(from) == '+' ? from + 1 : from;
    double value;
    if (isWord(text, p, "inf")) {
      value = Double.POSITIVE_INFINITY;
    } else if (isWord(text, p, "nan")) {
      value = Double.NaN;
    } else {
      String digits = text.slice(p, end - p).text();
      boolean hex = digits.regionMatches(true, 0, "0x", 0, 2);
      boolean scaled = digits.indexOf('p') >= 0 || digits.indexOf('P') >= 0;
      value = Double.parseDouble(hex && !scaled ? digits + "p0" : digits);
    }
    return minus ? -value : value;
  }
}
