package dev.millrace.engine.memory;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Parses doubles from off-heap text like C's {@code strtod}: leading whitespace, a sign, decimal or
 * hexadecimal digits with a point and an exponent, {@code inf}, {@code infinity} or {@code nan}.
 * Trailing bytes are not consumed. Rounds to nearest, ties to even.
 *
 * <p>Decimal text is converted without allocation by one or two 128-bit multiplications with a
 * table of powers of five (Lemire, "Number parsing at a gigabyte per second", 2021). Only
 * hexadecimal text, and near-halfway cases with more than 19 digits, fall back to the JDK.
 *
 * <p>Owned by: one thread.
 */
public final class RealParser {
  private static final int POWER_MIN = -342;
  private static final int POWER_MAX = 308;
  private static final int DIGITS_MAX = 19;
  private static final int EXPONENT_MAX = 100_000_000;
  private static final int BIAS = 1023;
  private static final int MANTISSA_BITS = 52;
  private static final int INFINITE = 0x7FF;

  /**
   * The fixed-point precision, in bits, used to compute the negative powers of five. The smallest
   * of them (see {@link #POWER_MIN}) needs 923 bits: 795 leading zeros and 128 significant bits.
   */
  private static final int INVERSE_BITS = 1024;

  /** Lookup table of the highest 128 bits of each power of five, high word first. */
  private static final long[] FIVES = fives();

  private double value;
  private int consumed;
  private boolean outOfRange;

  /**
   * Builds the table of powers of five. To keep startup fast, each power is computed from the
   * previous one. Rounding errors do not accumulate, because {@code x / 5 / 5 == x / 25} in integer
   * division.
   */
  private static long[] fives() {
    long[] table = new long[2 * (POWER_MAX - POWER_MIN + 1)];
    BigInteger five = BigInteger.valueOf(5);
    BigInteger power = BigInteger.ONE;
    for (int q = 0; q <= POWER_MAX; q++) {
      put(table, q, power, 0);
      power = power.multiply(five);
    }
    BigInteger inverse = BigInteger.ONE.shiftLeft(INVERSE_BITS);
    for (int q = -1; q >= POWER_MIN; q--) {
      inverse = inverse.divide(five);
      // Round 5^q up if q >= -27. In that range, the input may be exactly representable as a
      // double, such as 5e-1. If 5^q were rounded down, the computed value would fall just short of
      // 0.5.
      put(table, q, inverse, q >= -27 ? 1 : 0);
    }
    return table;
  }

  private static void put(long[] table, int q, BigInteger power, int roundedUp) {
    int index = 2 * (q - POWER_MIN);
    int bits = power.bitLength();
    table[index] = power.shiftRight(bits - 64).longValue();
    table[index + 1] = power.shiftRight(bits - 128).longValue() + roundedUp;
  }

  /** The parsed value, or 0 if there was no number. */
  public double value() {
    return value;
  }

  /** Bytes consumed, including leading whitespace; 0 if there was no number. */
  public int consumed() {
    return consumed;
  }

  /** Whether the number overflowed, or underflowed to zero. */
  public boolean outOfRange() {
    return outOfRange;
  }

  /** Parses a double at the start of the range, stopping at a NUL byte. */
  public void parse(long address, int length) {
    value = 0;
    consumed = 0;
    outOfRange = false;
    int at = 0;
    while (at < length && isBlank(Memory.getByte(address + at))) {
      at++;
    }
    boolean negative = false;
    if (at < length) {
      byte sign = Memory.getByte(address + at);
      negative = sign == '-';
      at += negative || sign == '+' ? 1 : 0;
    }
    if (at == length) {
      return;
    }
    byte first = Memory.getByte(address + at);
    if (first == '0'
        && at + 2 < length
        && (Memory.getByte(address + at + 1) | 0x20) == 'x'
        && hexadecimal(address, at, length)) {
      value = negative ? -value : value;
      return;
    }
    if ((first | 0x20) == 'i' || (first | 0x20) == 'n') {
      word(address, at, length);
    } else {
      decimal(address, at, length);
    }
    value = negative && consumed > 0 ? -value : value;
  }

  private void word(long address, int from, int length) {
    if (matchesWord(address, from, length, "infinity")) {
      value = Double.POSITIVE_INFINITY;
      consumed = from + 8;
    } else if (matchesWord(address, from, length, "inf")) {
      value = Double.POSITIVE_INFINITY;
      consumed = from + 3;
    } else if (matchesWord(address, from, length, "nan")) {
      value = Double.NaN;
      consumed = from + 3;
    }
  }

  private static boolean matchesWord(long address, int from, int length, String word) {
    if (length - from < word.length()) {
      return false;
    }
    for (int i = 0; i < word.length(); i++) {
      if ((Memory.getByte(address + from + i) | 0x20) != word.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  private void decimal(long address, int from, int length) {
    long digits = 0;
    int digitCount = 0;
    int dropped = 0;
    boolean lost = false;
    boolean any = false;
    int point = -1;
    int at = from;
    for (; at < length; at++) {
      byte c = Memory.getByte(address + at);
      if (c == '.' && point < 0) {
        point = at;
        continue;
      }
      if (c < '0' || c > '9') {
        break;
      }
      any = true;
      if (digitCount < DIGITS_MAX) {
        digits = digits * 10 + (c - '0');
        digitCount += digits == 0 ? 0 : 1;
        dropped -= point >= 0 ? 1 : 0;
      } else {
        lost |= c != '0';
        dropped += point >= 0 ? 0 : 1;
      }
    }
    if (!any) {
      return;
    }
    consumed = at;
    long power = (long) dropped + exponent(address, at, length);
    value = nearest(digits, power);
    if (lost && nearest(digits + 1, power) != value) {
      byte[] text = Memory.bytes(address + from, consumed - from);
      value = Double.parseDouble(new String(text, StandardCharsets.US_ASCII));
    }
    outOfRange = Double.isInfinite(value) || (value == 0 && digits != 0);
  }

  /** Parses an optional exponent and advances {@link #consumed} past it. */
  private int exponent(long address, int from, int length) {
    if (from == length || (Memory.getByte(address + from) | 0x20) != 'e') {
      return 0;
    }
    int at = from + 1;
    boolean negative = false;
    if (at < length) {
      byte sign = Memory.getByte(address + at);
      negative = sign == '-';
      at += negative || sign == '+' ? 1 : 0;
    }
    int begin = at;
    int exponent = 0;
    for (; at < length; at++) {
      byte c = Memory.getByte(address + at);
      if (c < '0' || c > '9') {
        break;
      }
      exponent = Math.min(exponent * 10 + (c - '0'), EXPONENT_MAX);
    }
    if (at == begin) {
      return 0;
    }
    consumed = at;
    return negative ? -exponent : exponent;
  }

  /** The double nearest to digits * 10^power, digits being unsigned. */
  private static double nearest(long digits, long power) {
    if (digits == 0 || power < POWER_MIN) {
      return 0;
    }
    if (power > POWER_MAX) {
      return Double.POSITIVE_INFINITY;
    }
    int zeros = Long.numberOfLeadingZeros(digits);
    long w = digits << zeros;
    int q = (int) power;
    int index = 2 * (q - POWER_MIN);
    long high = Math.unsignedMultiplyHigh(w, FIVES[index]);
    long low = w * FIVES[index];
    if ((high & 0x1FF) == 0x1FF) {
      long more = Math.unsignedMultiplyHigh(w, FIVES[index + 1]);
      low += more;
      if (Long.compareUnsigned(more, low) > 0) {
        high++;
      }
    }
    int upper = (int) (high >>> 63);
    int shift = upper + 64 - MANTISSA_BITS - 3;
    long mantissa = high >>> shift;
    int exponent = (((152170 + 65536) * q) >> 16) + 63 + upper - zeros + BIAS;
    if (exponent <= 0) {
      if (1 - exponent >= 64) {
        return 0;
      }
      mantissa >>>= 1 - exponent;
      mantissa += mantissa & 1;
      // The result is subnormal, so there is no exponent to add. If rounding up overflowed the
      // mantissa, the carry bit sets the exponent to 1. That correctly gives Double.MIN_NORMAL.
      return Double.longBitsToDouble(mantissa >>> 1);
    }
    if (Long.compareUnsigned(low, 1) <= 0
        && q >= -4
        && q <= 23
        && (mantissa & 3) == 1
        && mantissa << shift == high) {
      mantissa &= ~1L; // exactly halfway: round to even
    }
    mantissa += mantissa & 1;
    mantissa >>>= 1;
    if (mantissa >= 2L << MANTISSA_BITS) {
      mantissa = 1L << MANTISSA_BITS;
      exponent++;
    }
    if (exponent >= INFINITE) {
      return Double.POSITIVE_INFINITY;
    }
    mantissa &= ~(1L << MANTISSA_BITS);
    return Double.longBitsToDouble((long) exponent << MANTISSA_BITS | mantissa);
  }

  /**
   * Parses a number that starts with "0x". Returns false if no hexadecimal digit follows. The
   * caller then parses the leading "0" as a decimal number.
   */
  private boolean hexadecimal(long address, int from, int length) {
    int at = from + 2;
    boolean any = false;
    boolean point = false;
    boolean zero = true;
    for (; at < length; at++) {
      byte c = Memory.getByte(address + at);
      if (c == '.' && !point) {
        point = true;
        continue;
      }
      if (Character.digit(c, 16) < 0) {
        break;
      }
      any = true;
      zero &= c == '0';
    }
    if (!any) {
      return false;
    }
    int digitsEnd = at;
    consumed = at;
    String exponent = "p0";
    if (at < length && (Memory.getByte(address + at) | 0x20) == 'p') {
      int begin = at++;
      if (at < length
          && (Memory.getByte(address + at) == '-' || Memory.getByte(address + at) == '+')) {
        at++;
      }
      int firstDigit = at;
      while (at < length
          && Memory.getByte(address + at) >= '0'
          && Memory.getByte(address + at) <= '9') {
        at++;
      }
      if (at > firstDigit) {
        consumed = at;
        exponent = text(address, begin, at);
      }
    }
    value = Double.parseDouble(text(address, from, digitsEnd) + exponent);
    outOfRange = Double.isInfinite(value) || (value == 0 && !zero);
    return true;
  }

  private static String text(long address, int from, int to) {
    byte[] bytes = Memory.bytes(address + from, to - from);
    return new String(bytes, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT);
  }

  private static boolean isBlank(byte c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
  }

  @Override
  public String toString() {
    return "RealParser{value=" + value + ", consumed=" + consumed + "}";
  }
}
