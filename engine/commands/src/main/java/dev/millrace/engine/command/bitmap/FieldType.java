package dev.millrace.engine.command.bitmap;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;

/**
 * BITFIELD integer types: signed with 1 to 64 bits ({@code i8}), or unsigned with up to 63 bits
 * ({@code u8}). A type is encoded as its bit width, negated if signed. Stateless and thread-safe.
 */
final class FieldType {
  /** The overflow behaviour. */
  enum Overflow {
    WRAP,
    SATURATE,
    FAIL
  }

  private static final CommandError BAD_TYPE =
      new CommandError(
          "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but"
              + " i64 is.");

  private FieldType() {}

  /**
   * Parses a type argument.
   *
   * @throws CommandError if it is invalid
   */
  static int parse(Call call, int argument) {
    long address = call.address(argument);
    int length = call.length(argument);
    byte kind = length == 0 ? 0 : Memory.getByte(address);
    if (kind != 'i' && kind != 'u') {
      throw BAD_TYPE;
    }
    int digits = 0;
    // Stop at the first NUL byte, because Redis reads this argument as a C string.
    while (digits < length - 1 && Memory.getByte(address + 1 + digits) != 0) {
      digits++;
    }
    if (!Decimal.isLong(address + 1, digits)) {
      throw BAD_TYPE;
    }
    long bits = Decimal.parse(address + 1, digits);
    if (bits < 1 || bits > (kind == 'i' ? 64 : 63)) {
      throw BAD_TYPE;
    }
    return kind == 'i' ? (int) -bits : (int) bits;
  }

  static int bits(int type) {
    return Math.abs(type);
  }

  /** Sign-extends or zero-extends the low bits of {@code raw} according to the type. */
  static long number(int type, long raw) {
    int unused = 64 - bits(type);
    return type < 0 ? raw << unused >> unused : raw << unused >>> unused;
  }

  /**
   * Checks whether {@code value + increment} is within the type's range.
   *
   * @param value must be in range unless the increment is 0
   * @return -1 on underflow, 1 on overflow, otherwise 0
   */
  static int overflowSign(int type, long value, long increment) {
    long sum = value + increment;
    if (((value ^ sum) & (increment ^ sum)) < 0 && (type < 0 || increment > 0)) {
      return increment > 0 ? 1 : -1;
    }
    if (type < 0) {
      // Match a Redis quirk: BITFIELD SET treats a value near Long.MIN_VALUE as too large, not too
      // small. The cause is that (max - value) overflows in Redis's range check.
      if (increment == 0 && sum < 0 && max(type) - sum < 0) {
        return bits(type) < Long.SIZE ? 1 : 0;
      }
      return sum > max(type) ? 1 : sum < min(type) ? -1 : 0;
    }
    // The field is unsigned. BITFIELD SET (increment 0) treats a negative value as a huge unsigned
    // number, which is too large. INCRBY treats a negative result as too small.
    boolean isAbove = increment == 0 ? Long.compareUnsigned(sum, max(type)) > 0 : sum > max(type);
    return isAbove ? 1 : sum < 0 ? -1 : 0;
  }

  /** Wraps or saturates an out-of-range result. */
  static long bounded(int type, Overflow overflow, long value, long increment, int overflowSign) {
    if (overflow == Overflow.SATURATE) {
      return overflowSign > 0 ? max(type) : min(type);
    }
    return number(type, value + increment);
  }

  private static long max(int type) {
    return type < 0 ? Long.MAX_VALUE >> (64 - bits(type)) : -1L >>> (64 - bits(type));
  }

  private static long min(int type) {
    return type < 0 ? -1L << (bits(type) - 1) : 0;
  }
}
