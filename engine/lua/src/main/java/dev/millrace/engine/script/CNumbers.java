package dev.millrace.engine.script;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;

/** Parses the longest numeric prefix of a Lua string, as {@code strtod(3)} does. */
final class CNumbers {
  private CNumbers() {}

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
  static double parse(LuaBytes number, RealParser parser) {
    LuaValues.requireHeap(number.length());
    Memory.adopt(number.address(), number.length());
    parser.parse(number.address(), number.length());
    Memory.disown(number.address());
    return parser.value();
  }
}
