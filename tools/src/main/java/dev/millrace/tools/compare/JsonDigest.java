package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.util.HexFormat;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;

/**
 * Digests the compact JSON that a server has sent, as pairs of a location and a value. A location
 * is the hash of its parent's and of a name or an index. The order of members and the spelling of
 * numbers and escapes do not count, because JSON modules differ in them.
 *
 * <p>Owned by: one thread.
 */
final class JsonDigest {
  private static final Pattern INTEGER = Pattern.compile("0|-?[1-9]\\d{0,19}");

  private final String text;
  private final Reading into;
  private int at;

  JsonDigest(String text, Reading into) {
    this.text = text;
    this.into = into;
  }

  /** Digests the elements of the array that comes next. */
  void elements(IntToLongFunction locationOfIndex) {
    at++;
    for (int i = 0; !skip("]"); i++) {
      value(locationOfIndex.applyAsLong(i));
      skip(",");
    }
  }

  private void value(long location) {
    switch (text.charAt(at)) {
      case '[' -> {
        into.add(Aspect.VALUE, location, '[');
        elements(i -> Reading.hash(location, i));
      }
      case '{' -> {
        into.add(Aspect.VALUE, location, '{');
        at++;
        while (!skip("}")) {
          String name = string();
          skip(":");
          value(Reading.hash(location, name));
          skip(",");
        }
      }
      case '"' -> into.add(Aspect.VALUE, location, '"', string());
      default -> into.add(Aspect.VALUE, location, literal());
    }
  }

  /** Returns the string's UTF-8, with one byte per char. */
  private String string() {
    StringBuilder bytes = new StringBuilder();
    at++;
    while (!skip("\"")) {
      if (text.startsWith("\\u", at)) {
        StringBuilder units = new StringBuilder();
        for (; skip("\\u"); at += 4) {
          units.append((char) HexFormat.fromHexDigits(text, at, at + 4));
        }
        bytes.append(new String(units.toString().getBytes(UTF_8), ISO_8859_1));
      } else if (skip("\\")) {
        bytes.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(text.charAt(at++))));
      } else {
        bytes.append(text.charAt(at++));
      }
    }
    return bytes.toString();
  }

  private String literal() {
    int start = at;
    while (",]}".indexOf(text.charAt(at)) < 0) {
      at++;
    }
    String word = text.substring(start, at);
    boolean isExact =
        Character.isLetter(word.charAt(0))
            || (INTEGER.matcher(word).matches()
                && new BigInteger(word).bitLength() <= (word.startsWith("-") ? 63 : 64));
    return isExact ? word : Double.toString(Double.parseDouble(word));
  }

  private boolean skip(String expected) {
    boolean isNext = text.startsWith(expected, at);
    at += isNext ? expected.length() : 0;
    return isNext;
  }
}
