package dev.millrace.engine.command.string;

import dev.millrace.engine.memory.Memory;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A fast path for adding two plain decimal numbers. It gives the same result as {@link LongDouble},
 * but uses 128-bit integer arithmetic and does not allocate. Exponent notation, very long digit
 * strings and extreme magnitudes are not supported.
 *
 * <p>A number is {@code ±significand · 2^exponent}, where the significand is 0 or has its highest
 * bit set.
 *
 * <p>Owned by: executor thread.
 */
public final class DecimalSum {
  private static final int WHOLE_DIGITS_MAX = 18;
  private static final int FRACTION_DIGITS_MAX = 19;

  /**
   * Maximum difference between the operands' exponents. Beyond it, the aligned sum would not fit in
   * 127 bits.
   */
  private static final int EXPONENT_GAP_MAX = 62;

  private static final int TEXT_BYTES_MAX = 40;
  private static final long LOW_HALF = 0xffffffffL;
  private static final long[] TENS =
      LongStream.iterate(1, ten -> ten * 10).limit(FRACTION_DIGITS_MAX + 1).toArray();

  /** Reusable result buffers for {@link #text}, indexed by length. */
  private final byte[][] texts =
      IntStream.rangeClosed(0, TEXT_BYTES_MAX).mapToObj(byte[]::new).toArray(byte[][]::new);

  private final byte[] digits = new byte[TEXT_BYTES_MAX];
  private boolean isNegative;
  private long significand;
  private int exponent;

  /** Sets the first operand to an integer. */
  public void set(long value) {
    isNegative = value < 0;
    round(0, Math.abs(value), 0);
  }

  /** Parses the first operand from text. Returns false if the text is not a supported decimal. */
  public boolean set(long address, long length) {
    long end = address + length;
    isNegative = length > 0 && Memory.getByte(address) == '-';
    long first = isNegative ? address + 1 : address;
    long point = endOfDigits(first, end);
    boolean hasPoint = point < end && Memory.getByte(point) == '.';
    long fraction = hasPoint ? point + 1 : point;
    if (point == first
        || point - first > WHOLE_DIGITS_MAX
        || end - fraction > FRACTION_DIGITS_MAX
        || endOfDigits(fraction, end) != end) {
      return false;
    }
    long divisor = TENS[(int) (end - fraction)];
    long whole = number(first, point);
    long scaled = whole * divisor;
    long low = scaled + number(fraction, end);
    divide(Math.unsignedMultiplyHigh(whole, divisor) + carry(low, scaled), low, divisor);
    return true;
  }

  /**
   * Parses a decimal and adds it to the current value. Returns false if this fast path cannot
   * handle the numbers. After such a failure, the current value is undefined.
   */
  public boolean add(long address, long length) {
    boolean wasNegative = isNegative;
    long before = significand;
    int beforeExponent = exponent;
    if (!set(address, length)) {
      return false;
    }
    if (significand == 0) {
      isNegative = wasNegative;
      significand = before;
      exponent = beforeExponent;
    } else if (before != 0) {
      if (Math.abs(exponent - beforeExponent) > EXPONENT_GAP_MAX) {
        return false;
      }
      add(wasNegative, before, beforeExponent);
    }
    return significand == 0 || (exponent < -1 && exponent > -2 * Long.SIZE);
  }

  private void add(boolean isOtherNegative, long other, int otherExponent) {
    boolean isLarger =
        exponent > otherExponent
            || (exponent == otherExponent && Long.compareUnsigned(significand, other) >= 0);
    long larger = isLarger ? significand : other;
    long smaller = isLarger ? other : significand;
    int gap = Math.abs(exponent - otherExponent);
    int lowest = Math.min(exponent, otherExponent);
    long high = gap == 0 ? 0 : larger >>> -gap;
    long low = larger << gap;
    if (isNegative == isOtherNegative) {
      round(high + carry(low + smaller, low), low + smaller, lowest);
    } else {
      isNegative = isLarger == isNegative;
      round(high - carry(low, smaller), low - smaller, lowest);
    }
  }

  /** Formats the sum like {@link LongDouble#toString}. Later calls reuse the returned array. */
  public byte[] text() {
    int point = significand == 0 ? 1 : -exponent;
    long whole = point < Long.SIZE ? significand >>> point : 0;
    long fraction =
        decimalFraction(point < Long.SIZE ? significand - (whole << point) : significand, point);
    if (fraction == TENS[LongDouble.FRACTION_DIGITS]) {
      whole++;
      fraction = 0;
    }
    int at = TEXT_BYTES_MAX;
    if (fraction != 0) {
      int places = LongDouble.FRACTION_DIGITS;
      long rest = fraction;
      for (; rest % 10 == 0; rest /= 10) {
        places--;
      }
      at = write(rest, places, at);
      digits[--at] = '.';
    }
    at = write(whole, 1, at);
    if (isNegative && (whole | fraction) != 0) {
      digits[--at] = '-';
    }
    byte[] text = texts[TEXT_BYTES_MAX - at];
    System.arraycopy(digits, at, text, 0, text.length);
    return text;
  }

  /** Writes a non-negative number backwards from {@code end}; returns where it begins. */
  private int write(long value, int placesMin, int end) {
    int at = end;
    for (long rest = value; rest != 0 || end - at < placesMin; rest /= 10) {
      digits[--at] = (byte) ('0' + rest % 10);
    }
    return at;
  }

  /** Returns {@code bits · 10^17 / 2^point}, rounded. {@code point} must be between 1 and 127. */
  private static long decimalFraction(long bits, int point) {
    long high = Math.unsignedMultiplyHigh(bits, TENS[LongDouble.FRACTION_DIGITS]);
    long low = bits * TENS[LongDouble.FRACTION_DIGITS];
    if (point < Long.SIZE) {
      return nearest(high << -point | low >>> point, low << -point);
    }
    return point == Long.SIZE
        ? nearest(high, low)
        : nearest(high >>> point, high << -point | (low == 0 ? 0 : 1));
  }

  /**
   * Rounds {@code value + rest / 2^64} to the nearest integer, ties to even. {@code rest} is
   * unsigned.
   */
  private static long nearest(long value, long rest) {
    return rest < 0 && (rest != Long.MIN_VALUE || (value & 1) != 0) ? value + 1 : value;
  }

  /**
   * Sets the value to {@code (high · 2^64 + low) · 2^scale}, rounded. {@code high} must be below
   * 2^63.
   */
  private void round(long high, long low, int scale) {
    if (high == 0) {
      int zeros = Long.numberOfLeadingZeros(low);
      significand = low << zeros;
      exponent = scale - zeros;
    } else {
      int zeros = Long.numberOfLeadingZeros(high);
      setRounded(high << zeros | low >>> -zeros, low << zeros, scale + Long.SIZE - zeros);
    }
  }

  private void setRounded(long bits, long rest, int scale) {
    significand = nearest(bits, rest);
    exponent = scale;
    if (significand == 0) {
      significand = Long.MIN_VALUE;
      exponent++;
    }
  }

  /**
   * Sets the value to {@code (high · 2^64 + low) / divisor}, rounded. {@code high} must be below
   * 2^62.
   */
  private void divide(long high, long low, long divisor) {
    if (divisor == 1 || (high | low) == 0) {
      round(high, low, 0);
      return;
    }
    int divisorShift = Long.numberOfLeadingZeros(divisor);
    long by = divisor << divisorShift;
    int shift = Long.numberOfLeadingZeros(high == 0 ? low : high);
    long top = high == 0 ? low << shift : high << shift | low >>> -shift;
    long bottom = high == 0 ? 0 : low << shift;
    shift += high == 0 ? Long.SIZE : 0;
    if (Long.compareUnsigned(top, by) >= 0) {
      // Halve the dividend so that the quotient has exactly 64 bits.
      bottom = top << -1 | bottom >>> 1;
      top >>>= 1;
      shift--;
    }
    long upper = quotientDigit(top, bottom >>> 32, by);
    long lower = quotientDigit((top << 32 | bottom >>> 32) - upper * by, bottom & LOW_HALF, by);
    long quotient = upper << 32 | lower;
    long remainder = bottom - quotient * by;
    int toHalf = Long.compareUnsigned(remainder, by - remainder);
    setRounded(quotient, toHalf < 0 ? 0 : toHalf == 0 ? Long.MIN_VALUE : -1, divisorShift - shift);
  }

  /**
   * One step of long division (Knuth's algorithm D): returns {@code (top · 2^32 + next) / by}.
   * Requires {@code top < by}.
   */
  private static long quotientDigit(long top, long next, long by) {
    long digit = Math.min(Long.divideUnsigned(top, by >>> 32), LOW_HALF);
    long rest = top - digit * (by >>> 32);
    while (rest >>> 32 == 0
        && Long.compareUnsigned(digit * (by & LOW_HALF), rest << 32 | next) > 0) {
      digit--;
      rest += by >>> 32;
    }
    return digit;
  }

  private static long carry(long below, long above) {
    return Long.compareUnsigned(below, above) < 0 ? 1 : 0;
  }

  private static long endOfDigits(long from, long end) {
    long at = from;
    while (at < end && Memory.getByte(at) >= '0' && Memory.getByte(at) <= '9') {
      at++;
    }
    return at;
  }

  private static long number(long from, long end) {
    long value = 0;
    for (long at = from; at < end; at++) {
      value = value * 10 + (Memory.getByte(at) - '0');
    }
    return value;
  }
}
