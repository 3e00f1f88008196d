package dev.millrace.engine.admin.info;

import dev.millrace.engine.memory.Decimal;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/**
 * Builds text of one byte per char. Unlike a {@code StringBuilder}, it formats fractions without
 * allocating, and a reply can take its bytes without a copy.
 *
 * <p>Owned by: one thread.
 */
final class TextBuffer {
  private static final String UNITS = "KMGTP";

  private byte[] bytes = new byte[32];
  private int length;

  void clear() {
    length = 0;
  }

  int length() {
    return length;
  }

  /** The text is at the start of this array, until the next change. */
  byte[] array() {
    return bytes;
  }

  TextBuffer add(char c) {
    int at = extend(1);
    bytes[at] = (byte) c;
    return this;
  }

  @SuppressWarnings("deprecation") // For dropping each char's high byte, which is 0 here.
  TextBuffer add(String byteText) {
    int at = extend(byteText.length());
    byteText.getBytes(0, byteText.length(), bytes, at);
    return this;
  }

  TextBuffer add(long value) {
    if (value < 0) {
      return add(Long.toString(value));
    }
    return value < 10 ? add((char) ('0' + value)) : addDigits(value, Decimal.length(value));
  }

  /** Adds a number with 1 to 6 decimal places. Only rare cases need the slow {@code format}. */
  TextBuffer addFixed(double value, int digits) {
    long unit = Math.powExact(10L, digits);
    long units = Math.round(value * unit);
    boolean isNearTie = Math.abs(value * unit - (double) units) > 0.4999;
    if (isNearTie || !(value >= 0 && units < 1L << 36)) {
      return add(String.format(Locale.ROOT, "%." + digits + "f", value));
    }
    return add(units / unit).add('.').addDigits(units, digits);
  }

  /** Adds a byte count in human-readable form, such as {@code 943.32K}. */
  TextBuffer addHuman(long byteCount) {
    if (byteCount < 1024) {
      return add(byteCount).add('B');
    }
    double amount = byteCount;
    int unit = -1;
    while (amount >= 1024 && unit < UNITS.length() - 1) {
      amount /= 1024;
      unit++;
    }
    return addFixed(amount, 2).add(UNITS.charAt(unit));
  }

  /** Adds the last digits of a number that is not negative, with leading zeros. */
  private TextBuffer addDigits(long value, int count) {
    int first = extend(count);
    long rest = value;
    for (int at = first + count - 1; at >= first; at--) {
      bytes[at] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return this;
  }

  /** Returns the position of the new bytes. May replace the array. */
  private int extend(int count) {
    int at = length;
    if (count > bytes.length - at) {
      bytes = Arrays.copyOf(bytes, at + Math.max(at, count));
    }
    length = at + count;
    return at;
  }

  @Override
  public String toString() {
    return new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
  }
}
