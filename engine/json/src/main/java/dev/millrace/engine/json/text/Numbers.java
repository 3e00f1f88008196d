package dev.millrace.engine.json.text;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;
import java.nio.charset.StandardCharsets;

/**
 * Parses and formats JSON numbers. A number is an integer if it has no fraction or exponent and
 * fits in 64 bits, signed or unsigned. Every other number is a double. A canonical double uses the
 * fewest digits that round-trip, and always has a point or an exponent: {@code 3.0}, {@code 0.001},
 * {@code 1e16}, {@code 1.5e-7}.
 *
 * <p>Owned by: one thread.
 */
public final class Numbers {
  /** Any decimal with up to this many digits survives a round trip through a double. */
  private static final int EXACT_DIGITS = 15;

  private static final int PLAIN_DIGITS_BEFORE_POINT = 16;
  private static final int PLAIN_ZEROS_AFTER_POINT = 4;
  private static final byte[] UNSIGNED_MAX =
      "18446744073709551615".getBytes(StandardCharsets.US_ASCII);

  private final RealParser parser = new RealParser();
  private final StringBuilder digits = new StringBuilder();

  /**
   * Returns the end of the JSON number at {@code at}, or {@code ~address} of the first invalid
   * byte.
   */
  public static long end(long at, long limit) {
    long first = is(at, limit, '-') ? at + 1 : at;
    long end = is(first, limit, '0') ? first + 1 : digitsEnd(first, limit);
    if (end > 0 && is(end, limit, '.')) {
      end = digitsEnd(end + 1, limit);
    }
    if (end > 0 && (is(end, limit, 'e') || is(end, limit, 'E'))) {
      end = digitsEnd(end + (is(end + 1, limit, '-') || is(end + 1, limit, '+') ? 2 : 1), limit);
    }
    return end;
  }

  private static boolean is(long at, long limit, char wanted) {
    return at < limit && Memory.getByte(at) == wanted;
  }

  private static long digitsEnd(long from, long limit) {
    long at = from;
    while (at < limit && Memory.getByte(at) >= '0' && Memory.getByte(at) <= '9') {
      at++;
    }
    return at == from ? ~at : at;
  }

  /** Whether the canonical number {@code [at, end)} is an integer. */
  public static boolean isInteger(long at, long end) {
    return digitsEnd(is(at, end, '-') ? at + 1 : at, end) == end;
  }

  /** Compares two canonical integers exactly, whether they are signed or unsigned. */
  public static int compareIntegers(long left, long leftBytes, long right, long rightBytes) {
    boolean isNegative = Memory.getByte(left) == '-';
    if (isNegative != (Memory.getByte(right) == '-')) {
      return isNegative ? -1 : 1;
    }
    int magnitude =
        leftBytes == rightBytes
            ? Memory.compare(left, leftBytes, right, rightBytes)
            : Long.compare(leftBytes, rightBytes);
    return isNegative ? -magnitude : magnitude;
  }

  /** Whether a valid number is certain to be canonical already. Nearly all numbers are. */
  static boolean isCanonical(long at, long end) {
    long first = is(at, end, '-') ? at + 1 : at;
    long point = digitsEnd(first, end);
    if (point == end) {
      return Decimal.isLong(at, end - at) || (first == at && fitsUnsigned(at, end - at));
    }
    if (!is(point, end, '.')
        || digitsEnd(point + 1, end) != end
        || end - first > EXACT_DIGITS + 1) {
      return false;
    }
    if (end == point + 2) {
      return true;
    }
    long nonZero = point + 1;
    while (is(first, end, '0') && is(nonZero, end, '0')) {
      nonZero++;
    }
    return !is(end - 1, end, '0') && nonZero - point - 1 <= PLAIN_ZEROS_AFTER_POINT;
  }

  private static boolean fitsUnsigned(long at, long length) {
    for (int i = 0; length == UNSIGNED_MAX.length && i < length; i++) {
      if (Memory.getByte(at + i) != UNSIGNED_MAX[i]) {
        return Memory.getByte(at + i) < UNSIGNED_MAX[i];
      }
    }
    return length <= UNSIGNED_MAX.length;
  }

  /** Appends the canonical form of a valid number; false if it is too large for a double. */
  public boolean canonical(long at, long end, Text out) {
    if (isCanonical(at, end)) {
      out.append(at, end - at);
      return true;
    }
    double value = value(at, end);
    if (Double.isFinite(value)) {
      append(value, out);
    }
    return Double.isFinite(value);
  }

  /** The nearest double to a valid number. */
  public double value(long at, long end) {
    parser.parse(at, (int) (end - at));
    return parser.value();
  }

  /** Appends a finite double. */
  public void append(double value, Text out) {
    digits.setLength(0);
    digits.append(Math.abs(value));
    if (Math.copySign(1, value) < 0) {
      out.append('-');
    }
    if (value == 0) {
      out.append("0.0");
      return;
    }
    // Java has formatted the double with the fewest digits that round-trip, as in 123.45 or
    // 1.2345E-7. Keep those digits, and change only the notation.
    int marker = digits.indexOf("E");
    int exponent = marker < 0 ? 0 : Integer.parseInt(digits, marker + 1, digits.length(), 10);
    digits.setLength(marker < 0 ? digits.length() : marker);
    int point = digits.indexOf(".");
    digits.deleteCharAt(point);
    for (; digits.charAt(0) == '0'; point--) {
      digits.deleteCharAt(0);
    }
    while (digits.charAt(digits.length() - 1) == '0') {
      digits.setLength(digits.length() - 1);
    }
    layOut(point + exponent, out);
  }

  /** Writes {@code 0.digits × 10^point}. */
  private void layOut(int point, Text out) {
    boolean isPlain = point >= -PLAIN_ZEROS_AFTER_POINT && point <= PLAIN_DIGITS_BEFORE_POINT;
    int before = isPlain ? point : 1;
    int last = isPlain ? Math.max(digits.length(), point + 1) : digits.length();
    for (int i = Math.min(0, before - 1); i < last; i++) {
      if (i == before) {
        out.append('.');
      }
      out.append(i >= 0 && i < digits.length() ? digits.charAt(i) : '0');
    }
    if (!isPlain) {
      out.append('e');
      out.appendInteger(point - 1L);
    }
  }
}
