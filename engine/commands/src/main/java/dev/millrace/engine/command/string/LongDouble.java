package dev.millrace.engine.command.string;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Emulates the x87 extended format (64-bit significand, 15-bit exponent), which is {@code long
 * double} in common Redis builds. INCRBYFLOAT and HINCRBYFLOAT use it, and its rounding is visible
 * in their replies. Parsing, addition and printing round to nearest, ties to even, exactly like the
 * hardware and the C library.
 *
 * <p>A finite number is {@code ±significand · 2^exponent} with a significand below 2^64.
 *
 * <p>Immutable.
 */
public final class LongDouble {
  /** Decimal places printed, before trailing zeros are removed. */
  public static final int FRACTION_DIGITS = 17;

  /** Redis rejects a number whose text has this length or more. */
  public static final int TEXT_BYTES_MAX = 5 * 1024;

  private static final int SIGNIFICAND_BITS = 64;

  /** Exponent of the lowest bit of the smallest subnormal number. */
  private static final int EXPONENT_MIN = -16445;

  /** Exponent of the lowest bit of the largest finite number. */
  private static final int EXPONENT_MAX = 16383 - 63;

  /**
   * The limit on the magnitude of a decimal exponent, such as the 30 in {@code 1e30}. A larger one
   * always causes overflow or underflow, because the input has fewer than {@link #TEXT_BYTES_MAX}
   * digits.
   */
  private static final int DECIMAL_EXPONENT_MAX = 2 * TEXT_BYTES_MAX;

  private static final int EXPONENT_DIGITS_MAX = 8;
  private static final BigInteger SCALE = BigInteger.TEN.pow(FRACTION_DIGITS);

  /** The largest finite number. */
  static final LongDouble MAX =
      new LongDouble(
          false,
          false,
          BigInteger.ONE.shiftLeft(SIGNIFICAND_BITS).subtract(BigInteger.ONE),
          EXPONENT_MAX);

  private final boolean negative;
  private final boolean infinite;
  private final BigInteger significand;
  private final int exponent;

  private LongDouble(boolean negative, boolean infinite, BigInteger significand, int exponent) {
    this.negative = negative;
    this.infinite = infinite;
    this.significand = significand;
    this.exponent = exponent;
  }

  /** Converts a long, which is always exactly representable. */
  public static LongDouble of(long value) {
    return new LongDouble(value < 0, false, BigInteger.valueOf(value).abs(), 0);
  }

  /**
   * Parses the whole text with strtold's syntax (decimal, hexadecimal or infinity).
   *
   * @return the number, or null if the text is malformed, NaN or out of range
   */
  public static @Nullable LongDouble parse(byte[] text) {
    if (text.length == 0 || text.length >= TEXT_BYTES_MAX) {
      return null;
    }
    return new Parser(new String(text, StandardCharsets.ISO_8859_1)).number();
  }

  /** The sum, or null if it is NaN (infinities of opposite sign). */
  public @Nullable LongDouble plus(LongDouble other) {
    if (infinite || other.infinite) {
      boolean opposed = infinite && other.infinite && negative != other.negative;
      return opposed ? null : infinite ? this : other;
    }
    int lowest = Math.min(exponent, other.exponent);
    BigInteger sum = signed(lowest).add(other.signed(lowest));
    if (sum.signum() == 0) {
      return new LongDouble(negative && other.negative, false, BigInteger.ZERO, 0);
    }
    return rounded(sum.signum() < 0, sum.abs(), lowest, false);
  }

  LongDouble negate() {
    return new LongDouble(!negative, infinite, significand, exponent);
  }

  boolean isAbove(LongDouble other) {
    LongDouble difference = plus(other.negate());
    return difference != null
        && !difference.negative
        && (difference.infinite || difference.significand.signum() != 0);
  }

  /** Multiplies this number by a positive factor. */
  public LongDouble times(long factor) {
    return infinite
        ? this
        : rounded(negative, significand.multiply(BigInteger.valueOf(factor)), exponent, false);
  }

  /**
   * Rounds up to an integer. Returns {@link Long#MIN_VALUE} on overflow, like the CPU's conversion.
   */
  public long ceiling() {
    if (infinite || significand.bitLength() + exponent > Long.SIZE) {
      return Long.MIN_VALUE;
    }
    BigInteger whole;
    if (exponent >= 0) {
      whole = signed(0);
    } else {
      // A right shift rounds down, so compute ceil(x) as -floor(-x).
      BigInteger opposite = negative ? significand : significand.negate();
      whole = opposite.shiftRight(-exponent).negate();
    }
    return whole.bitLength() < Long.SIZE ? whole.longValue() : Long.MIN_VALUE;
  }

  public boolean isInfinite() {
    return infinite;
  }

  /**
   * Formats a finite number with up to 17 decimal places and no trailing zeros. Zero has no sign.
   */
  @Override
  public String toString() {
    if (infinite) {
      return negative ? "-inf" : "inf";
    }
    BigInteger scaled = significand.multiply(SCALE);
    scaled =
        exponent >= 0 ? scaled.shiftLeft(exponent) : shiftRightRounded(scaled, -exponent, false);
    BigInteger[] parts = scaled.divideAndRemainder(SCALE);
    StringBuilder text = new StringBuilder();
    if (negative && scaled.signum() != 0) {
      text.append('-');
    }
    text.append(parts[0]);
    if (parts[1].signum() != 0) {
      String fraction = parts[1].toString();
      text.append('.').append("0".repeat(FRACTION_DIGITS - fraction.length())).append(fraction);
      int end = text.length();
      while (text.charAt(end - 1) == '0') {
        end--;
      }
      text.setLength(end);
    }
    return text.toString();
  }

  private BigInteger signed(int atExponent) {
    BigInteger value = significand.shiftLeft(exponent - atExponent);
    return negative ? value.negate() : value;
  }

  /**
   * Rounds a positive number to x87 extended precision.
   *
   * @param inexact the sticky bit: the true value is greater, by less than one unit in the last
   *     place
   */
  private static LongDouble rounded(
      boolean negative, BigInteger magnitude, int exponent, boolean inexact) {
    int excess = magnitude.bitLength() - SIGNIFICAND_BITS;
    int shift = Math.max(excess, EXPONENT_MIN - exponent);
    BigInteger bits = magnitude;
    int scale = exponent;
    if (shift > 0) {
      bits = shiftRightRounded(magnitude, shift, inexact);
      scale += shift;
      if (bits.bitLength() > SIGNIFICAND_BITS) {
        bits = bits.shiftRight(1);
        scale++;
      }
    }
    if (bits.bitLength() - SIGNIFICAND_BITS + scale > EXPONENT_MAX) {
      return new LongDouble(negative, true, BigInteger.ZERO, 0);
    }
    return new LongDouble(negative, false, bits, scale);
  }

  private static BigInteger shiftRightRounded(BigInteger value, int shift, boolean inexact) {
    BigInteger down = value.shiftRight(shift);
    if (!value.testBit(shift - 1)) {
      return down;
    }
    boolean aboveHalf = inexact || value.getLowestSetBit() < shift - 1;
    return aboveHalf || down.testBit(0) ? down.add(BigInteger.ONE) : down;
  }

  /** Parser state for one input string. */
  private static final class Parser {
    private final String text;
    private int at;
    private boolean negative;

    Parser(String text) {
      this.text = text;
    }

    @Nullable LongDouble number() {
      if (text.charAt(0) == '-' || text.charAt(0) == '+') {
        negative = text.charAt(0) == '-';
        at = 1;
      }
      String rest = text.substring(at);
      if (rest.equalsIgnoreCase("inf") || rest.equalsIgnoreCase("infinity")) {
        return new LongDouble(negative, true, BigInteger.ZERO, 0);
      }
      if (rest.startsWith("0x") || rest.startsWith("0X")) {
        at += 2;
        return digits(16, 'p');
      }
      return digits(10, 'e');
    }

    private @Nullable LongDouble digits(int radix, char exponentMark) {
      StringBuilder digits = new StringBuilder();
      int afterPoint = -1;
      for (; at < text.length(); at++) {
        char c = text.charAt(at);
        if (c == '.' && afterPoint < 0) {
          afterPoint = 0;
        } else if (c < 128 && Character.digit(c, radix) >= 0) {
          digits.append(c);
          afterPoint += afterPoint < 0 ? 0 : 1;
        } else {
          break;
        }
      }
      if (digits.isEmpty()) {
        return null;
      }
      int power = 0;
      if (at < text.length()) {
        if (Character.toLowerCase(text.charAt(at)) != exponentMark || !exponentFollows()) {
          return null;
        }
        power = power();
      }
      BigInteger value = new BigInteger(digits.toString(), radix);
      if (value.signum() == 0) {
        return new LongDouble(negative, false, BigInteger.ZERO, 0);
      }
      int places = Math.max(0, afterPoint);
      LongDouble result =
          radix == 16 ? binary(value, power - 4 * places) : decimal(value, power - places);
      boolean outOfRange = result.infinite || result.significand.signum() == 0;
      return outOfRange ? null : result;
    }

    /** Whether the remaining input is an exponent marker, an optional sign and digits. */
    private boolean exponentFollows() {
      int i = at + 1;
      if (i < text.length() && (text.charAt(i) == '-' || text.charAt(i) == '+')) {
        i++;
      }
      if (i == text.length()) {
        return false;
      }
      for (; i < text.length(); i++) {
        if (text.charAt(i) < '0' || text.charAt(i) > '9') {
          return false;
        }
      }
      return true;
    }

    private int power() {
      int i = at + 1;
      boolean negativeExponent = text.charAt(i) == '-';
      if (negativeExponent || text.charAt(i) == '+') {
        i++;
      }
      while (i < text.length() - 1 && text.charAt(i) == '0') {
        i++;
      }
      String digits = text.substring(i);
      int power =
          digits.length() > EXPONENT_DIGITS_MAX ? Integer.MAX_VALUE / 4 : Integer.parseInt(digits);
      return negativeExponent ? -power : power;
    }

    private LongDouble binary(BigInteger value, int power) {
      // Clamp the exponent to keep the shifts small. Any number with a more extreme exponent is out
      // of range anyway.
      int bound = 2 * -EXPONENT_MIN + 4 * TEXT_BYTES_MAX;
      return rounded(negative, value, Math.max(-bound, Math.min(bound, power)), false);
    }

    private LongDouble decimal(BigInteger value, int power) {
      if (power >= 0) {
        if (power > DECIMAL_EXPONENT_MAX) {
          return new LongDouble(negative, true, BigInteger.ZERO, 0);
        }
        return rounded(negative, value.multiply(BigInteger.TEN.pow(power)), 0, false);
      }
      if (power < -2 * DECIMAL_EXPONENT_MAX) {
        return new LongDouble(negative, false, BigInteger.ZERO, 0);
      }
      BigInteger divisor = BigInteger.TEN.pow(-power);
      // Compute two extra bits for rounding; the remainder supplies the sticky bit.
      int shift = Math.max(0, SIGNIFICAND_BITS + 2 + divisor.bitLength() - value.bitLength());
      BigInteger[] parts = value.shiftLeft(shift).divideAndRemainder(divisor);
      return rounded(negative, parts[0], -shift, parts[1].signum() != 0);
    }
  }
}
