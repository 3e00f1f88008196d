package dev.millrace.engine.memory;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;

/**
 * Formats doubles into off-heap memory like C's {@code printf("%.17g")}. The text parses back to
 * the same double. Stateless and thread-safe.
 *
 * <p>Formatting does not allocate for zero, or for magnitudes from 1e-5 up to 10^precision. In that
 * range, the digits are computed exactly with 128-bit integers, and rounded half to even.
 */
public final class RealText {
  /** The longest text: a minus, 17 digits, a point, e, a sign and three digits. */
  public static final int MAX_LENGTH = 24;

  private static final int DIGITS = 17;
  private static final long MANTISSA_MASK = (1L << 52) - 1;
  private static final double EXACT_MIN = 1e-5;
  private static final int POWER_MAX = 19;
  private static final long[] POWERS = new long[POWER_MAX + 1];

  static {
    POWERS[0] = 1;
    for (int i = 1; i <= POWER_MAX; i++) {
      POWERS[i] = POWERS[i - 1] * 10;
    }
  }

  private RealText() {}

  /**
   * Formats a value; non-finite values become inf, -inf or nan.
   *
   * @return the length written, at most {@link #MAX_LENGTH}
   */
  public static int write(double value, long to) {
    return write(value, DIGITS, to);
  }

  /** Like {@link #write(double, long)}, with 1 to 17 significant digits. */
  public static int write(double value, int precision, long to) {
    if (Double.isNaN(value)) {
      return word(to, 'n', 'a', 'n');
    }
    long bits = Double.doubleToRawLongBits(value);
    long at = to;
    if (bits < 0) {
      Memory.putByte(at++, (byte) '-');
    }
    double size = Math.abs(value);
    double wholeMax = (double) POWERS[precision];
    if (Double.isInfinite(size)) {
      at += word(at, 'i', 'n', 'f');
    } else if (size < wholeMax && size == Math.rint(size)) {
      at = Decimal.write(at, (long) size);
    } else if (size >= EXACT_MIN && size < wholeMax) {
      at = exact(size, precision, at);
    } else {
      MathContext kept = new MathContext(precision, RoundingMode.HALF_EVEN);
      BigDecimal rounded = new BigDecimal(size).round(kept).stripTrailingZeros();
      long digits = rounded.unscaledValue().longValue();
      int count = Decimal.length(digits);
      at = layOut(digits, count, count - 1 - rounded.scale(), precision, at);
    }
    return (int) (at - to);
  }

  /**
   * Formats a value with a fixed number of decimals, rounded half to even, like {@code
   * printf("%.4f")}. The absolute value must be below 2^63. Multiplied by 10^decimals, it must be
   * below 2^64.
   *
   * @param decimals up to 19
   * @param trimmed whether to omit trailing zeros and a trailing point
   * @return the length written
   */
  public static int writeFixed(double value, int decimals, boolean trimmed, long to) {
    long bits = Double.doubleToRawLongBits(value);
    long mantissa = (bits & MANTISSA_MASK) | (MANTISSA_MASK + 1);
    int shift = 1075 - (int) (bits >>> 52 & 0x7FF);
    long digits = 0;
    if (shift <= 0) {
      digits = ((long) Math.abs(value)) * POWERS[decimals];
    } else if (shift < 128 && value != 0) {
      long power = POWERS[decimals];
      digits = rounded(Math.unsignedMultiplyHigh(mantissa, power), mantissa * power, shift);
    }
    long at = to;
    if (bits < 0 && (digits != 0 || !trimmed)) {
      Memory.putByte(at++, (byte) '-');
    }
    at = Decimal.write(at, Long.divideUnsigned(digits, POWERS[decimals]));
    long fraction = Long.remainderUnsigned(digits, POWERS[decimals]);
    int length = decimals;
    while (trimmed && length > 0 && fraction % 10 == 0) {
      fraction /= 10;
      length--;
    }
    if (length > 0) {
      Memory.putByte(at++, (byte) '.');
      for (int i = Decimal.length(fraction); i < length; i++) {
        Memory.putByte(at++, (byte) '0');
      }
      at = Decimal.write(at, fraction);
    }
    return (int) (at - to);
  }

  /** Formats a value as a newly allocated string. */
  public static String text(double value) {
    try (Region scratch = new Region(MAX_LENGTH)) {
      int length = write(value, scratch.address());
      return new String(Memory.bytes(scratch.address(), length), StandardCharsets.US_ASCII);
    }
  }

  private static int word(long to, char a, char b, char c) {
    Memory.putByte(to, (byte) a);
    Memory.putByte(to + 1, (byte) b);
    Memory.putByte(to + 2, (byte) c);
    return 3;
  }

  /**
   * Formats a non-integer value in [1e-5, 10^precision) with exact integer arithmetic. Such a value
   * equals m / 2^k, with m below 2^53 and k below 70. To get the digits, this method multiplies m
   * by a power of ten, divides by 2^k and rounds.
   */
  private static long exact(double size, int precision, long to) {
    long bits = Double.doubleToRawLongBits(size);
    long mantissa = (bits & MANTISSA_MASK) | (MANTISSA_MASK + 1);
    int shift = 1075 - (int) (bits >>> 52);
    int exponent = exponent(size);
    int power = precision - 1 - exponent;
    long low = mantissa * POWERS[Math.min(power, POWER_MAX)];
    long high = Math.unsignedMultiplyHigh(mantissa, POWERS[Math.min(power, POWER_MAX)]);
    if (power > POWER_MAX) {
      long more = POWERS[power - POWER_MAX];
      high = high * more + Math.unsignedMultiplyHigh(low, more);
      low *= more;
    }
    long digits = rounded(high, low, shift);
    if (digits == POWERS[precision]) {
      digits /= 10;
      exponent++;
    }
    int count = precision;
    while (digits % 10 == 0) {
      digits /= 10;
      count--;
    }
    return layOut(digits, count, exponent, precision, to);
  }

  /**
   * Returns the decimal exponent, for example -2 for 0.05.
   *
   * <p>The double {@code 1e-2} is not exactly 0.01, but it is the smallest double above 0.01. The
   * test {@code size >= 1e-2} is therefore exact. The same holds for the other literals below.
   */
  private static int exponent(double size) {
    if (size >= 1) {
      return Decimal.length((long) size) - 1;
    }
    if (size >= 1e-1) {
      return -1;
    }
    if (size >= 1e-2) {
      return -2;
    }
    if (size >= 1e-3) {
      return -3;
    }
    return size >= 1e-4 ? -4 : -5;
  }

  /** Divides a 128-bit number by 2^shift, rounding half to even. */
  private static long rounded(long high, long low, int shift) {
    long whole;
    int half;
    if (shift < 64) {
      whole = (high << (64 - shift)) | (low >>> shift);
      half = Long.compareUnsigned(low << (64 - shift), Long.MIN_VALUE);
    } else if (shift == 64) {
      whole = high;
      half = Long.compareUnsigned(low, Long.MIN_VALUE);
    } else {
      whole = high >>> (shift - 64);
      half = Long.compareUnsigned(high << (128 - shift), Long.MIN_VALUE);
      if (half == 0 && low != 0) {
        half = 1;
      }
    }
    return half > 0 || (half == 0 && (whole & 1) != 0) ? whole + 1 : whole;
  }

  /**
   * Writes a number in printf's %g layout. For example, digits 125 with exponent 1 give 12.5.
   *
   * @param digits the significant digits, without trailing zeros
   * @param exponent the exponent in scientific notation
   */
  private static long layOut(long digits, int count, int exponent, int precision, long to) {
    if (exponent < -4 || exponent >= precision) {
      return layOutScientific(digits, count, exponent, to);
    }
    if (exponent < 0) {
      Memory.putByte(to, (byte) '0');
      Memory.putByte(to + 1, (byte) '.');
      long at = to + 2;
      for (int i = -1; i > exponent; i--) {
        Memory.putByte(at++, (byte) '0');
      }
      return Decimal.write(at, digits);
    }
    int whole = exponent + 1;
    if (count <= whole) {
      return Decimal.write(to, digits * POWERS[whole - count]);
    }
    long end = Decimal.write(to + 1, digits);
    Memory.copy(to + 1, to, whole);
    Memory.putByte(to + whole, (byte) '.');
    return end;
  }

  private static long layOutScientific(long digits, int count, int exponent, long to) {
    long at;
    if (count == 1) {
      at = Decimal.write(to, digits);
    } else {
      at = Decimal.write(to + 1, digits);
      Memory.putByte(to, Memory.getByte(to + 1));
      Memory.putByte(to + 1, (byte) '.');
    }
    Memory.putByte(at++, (byte) 'e');
    Memory.putByte(at++, (byte) (exponent < 0 ? '-' : '+'));
    int size = Math.abs(exponent);
    if (size < 10) {
      Memory.putByte(at++, (byte) '0');
    }
    return Decimal.write(at, size);
  }
}
