package dev.millrace.engine.memory;

import java.nio.charset.StandardCharsets;

/**
 * Converts between 64-bit integers and decimal text in off-heap memory. A string is stored as an
 * integer only if it is in canonical form (no plus sign, leading zero or whitespace), so that it
 * round-trips exactly. Stateless and thread-safe.
 */
public final class Decimal {
  /** The longest text of a 64-bit number: a minus and 19 digits. */
  public static final int MAX_LENGTH = 20;

  /** 10^19, the smallest 20-digit unsigned number; negative as a signed long. */
  private static final long UNSIGNED_20_DIGITS = Long.parseUnsignedLong("10000000000000000000");

  private static final byte[] LONGEST_POSITIVE =
      "9223372036854775807".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LONGEST_NEGATIVE =
      "9223372036854775808".getBytes(StandardCharsets.US_ASCII);

  /** The text 00000000. Timestamps and IDs are read eight digits at a time. */
  private static final long ZEROS = 0x3030303030303030L;

  private static final long[] POWERS_OF_TEN = new long[19];

  static {
    POWERS_OF_TEN[0] = 1;
    for (int i = 1; i < POWERS_OF_TEN.length; i++) {
      POWERS_OF_TEN[i] = 10 * POWERS_OF_TEN[i - 1];
    }
  }

  private Decimal() {}

  /** Whether the bytes are the canonical text of a 64-bit number. */
  public static boolean isLong(long address, long length) {
    if (length < 1 || length > MAX_LENGTH) {
      return false;
    }
    byte first = Memory.getByte(address);
    boolean negative = first == '-';
    int digits = (int) length - (negative ? 1 : 0);
    if (digits == 0 || digits > 19) {
      return false;
    }
    long from = address + (negative ? 1 : 0);
    byte leading = Memory.getByte(from);
    if (leading == '0') {
      return digits == 1 && !negative;
    }
    return areDigits(from, digits)
        && (digits < 19 || isWithin(from, negative ? LONGEST_NEGATIVE : LONGEST_POSITIVE));
  }

  private static boolean areDigits(long from, int count) {
    if (count >= Long.BYTES) {
      // Three overlapping words cover the longest number.
      int last = count - Long.BYTES;
      return (nonDigits(from) | nonDigits(from + last / 2) | nonDigits(from + last)) == 0;
    }
    for (int i = 0; i < count; i++) {
      byte c = Memory.getByte(from + i);
      if (c < '0' || c > '9') {
        return false;
      }
    }
    return true;
  }

  /** Zero if all eight bytes are digits: only their values fit in four bits after adding 6. */
  private static long nonDigits(long address) {
    long values = Memory.getLong(address) ^ ZEROS;
    return (values | values + 0x0606060606060606L) & 0xf0f0f0f0f0f0f0f0L;
  }

  private static boolean isWithin(long from, byte[] bound) {
    for (int i = 0; i < bound.length; i++) {
      int difference = Memory.getByte(from + i) - bound[i];
      if (difference != 0) {
        return difference < 0;
      }
    }
    return true;
  }

  /** Parses canonical decimal text; {@link #isLong} must be true. */
  public static long parse(long address, long length) {
    boolean negative = Memory.getByte(address) == '-';
    // Accumulate as a negative number, so that Long.MIN_VALUE fits.
    long value = 0;
    long i = negative ? 1 : 0;
    for (; length - i >= Long.BYTES; i += Long.BYTES) {
      value = value * 100_000_000 - eightDigits(address + i);
    }
    for (; i < length; i++) {
      value = value * 10 - (Memory.getByte(address + i) - '0');
    }
    return negative ? value : -value;
  }

  /** Each step joins neighbors: digits, then pairs, then groups of four. */
  private static long eightDigits(long address) {
    long digits = Memory.getLong(address) ^ ZEROS;
    long pairs = (digits * 10 + (digits >>> 8)) & 0x00ff00ff00ff00ffL;
    long fours = (pairs * 100 + (pairs >>> 16)) & 0x0000ffff0000ffffL;
    return (fours * 10_000 + (fours >>> 32)) & 0xffffffffL;
  }

  /** Number of bytes of the decimal form, a minus included. */
  public static int length(long value) {
    if (value == Long.MIN_VALUE) {
      return 20;
    }
    int sign = value < 0 ? 1 : 0;
    long magnitude = Math.abs(value) | 1;
    // 1233 / 4096 is about log10(2). The estimate is the number of digits, or one less.
    int estimate = (Long.SIZE - Long.numberOfLeadingZeros(magnitude)) * 1233 >>> 12;
    return sign + estimate + (magnitude >= POWERS_OF_TEN[estimate] ? 1 : 0);
  }

  /**
   * Writes the decimal form.
   *
   * @return the address after its last byte
   */
  public static long write(long to, long value) {
    if (value >= 0 && value < 10) {
      Memory.putByte(to, (byte) ('0' + value));
      return to + 1;
    }
    if (value >= 0 && value < 100) {
      Memory.putShort(to, twoDigits((int) value));
      return to + 2;
    }
    return writeAny(to, value);
  }

  private static long writeAny(long to, long value) {
    long end = to + length(value);
    // Use negative numbers, because Long.MIN_VALUE has no positive counterpart.
    long rest = value < 0 ? value : -value;
    long at = end;
    while (rest <= -10) {
      long hundreds = rest / 100;
      at -= 2;
      Memory.putShort(at, twoDigits((int) (hundreds * 100 - rest)));
      rest = hundreds;
    }
    if (rest != 0) {
      Memory.putByte(at - 1, (byte) ('0' - rest));
    }
    if (value < 0) {
      Memory.putByte(to, (byte) '-');
    }
    return end;
  }

  private static short twoDigits(int value) {
    int tens = value / 10;
    return (short) ('0' + tens | ('0' + value - 10 * tens) << 8);
  }

  /** Like {@link #write}, but returns the length, which is at most {@link #MAX_LENGTH}. */
  public static int format(long value, long address) {
    return (int) (write(address, value) - address);
  }

  /** Like {@link #length}, for an unsigned value. */
  public static int unsignedLength(long value) {
    if (value >= 0) {
      return length(value);
    }
    return value >= UNSIGNED_20_DIGITS ? 20 : 19;
  }

  /** Like {@link #write}, for an unsigned value. */
  public static long writeUnsigned(long to, long value) {
    if (value >= 0) {
      return write(to, value);
    }
    long tens = Long.divideUnsigned(value, 10);
    long end = write(to, tens);
    Memory.putByte(end, (byte) ('0' + (value - tens * 10)));
    return end + 1;
  }

  /** Returns the decimal text in a newly allocated array. */
  public static byte[] bytes(long value) {
    return Long.toString(value).getBytes(StandardCharsets.US_ASCII);
  }
}
