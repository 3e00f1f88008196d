package dev.millrace.engine.json.text;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Memory;
import java.math.BigDecimal;
import java.math.MathContext;

/** The floating-point formats of {@code JSON.SET … FPHA}, and of typed arrays in an RDB. */
public enum Precision {
  BF16,
  FP16,
  FP32,
  FP64;

  private static final int BF16_DROPPED_BITS = 16;

  /**
   * Rounds a value to this format, and returns the shortest decimal that round-trips to the rounded
   * value. The result is not finite if the value is out of range. This method allocates.
   */
  public double shorten(double value) {
    double rounded = round(value);
    if (this == FP64 || rounded == 0 || !Double.isFinite(rounded)) {
      return rounded;
    }
    if (this == FP32) {
      return Double.parseDouble(Float.toString((float) rounded));
    }
    BigDecimal exact = new BigDecimal(rounded);
    for (int digits = 1; ; digits++) {
      double shorter = exact.round(new MathContext(digits)).doubleValue();
      if (round(shorter) == rounded) {
        return shorter;
      }
    }
  }

  private double round(double value) {
    return switch (this) {
      case FP64 -> value;
      case FP32 -> (float) value;
      case FP16 -> Float.float16ToFloat(Float.floatToFloat16((float) value));
      case BF16 -> {
        int bits = Float.floatToRawIntBits((float) value);
        int toNearestEven = bits + Short.MAX_VALUE + (bits >> BF16_DROPPED_BITS & 1);
        yield Float.intBitsToFloat(toNearestEven >> BF16_DROPPED_BITS << BF16_DROPPED_BITS);
      }
    };
  }

  /** Copies canonical JSON, rounding the numbers in every all-numeric array to this precision. */
  public void shortenArrays(Text text, Numbers numbers, boolean keepsIntegers, Text out) {
    long limit = text.address() + text.length();
    boolean inNumbers = false;
    for (long at = text.address(), end; at < limit; at = end) {
      byte octet = Memory.getByte(at);
      long numberEnd = Numbers.end(at, limit);
      end = octet == '"' ? Strings.end(at, limit) : Math.max(numberEnd, at + 1);
      if (octet == '[' || octet == ']') {
        inNumbers = octet == '[' && onlyNumbersFollow(end, limit);
      }
      if (inNumbers && numberEnd > 0 && !(keepsIntegers && Numbers.isInteger(at, end))) {
        double shorter = shorten(numbers.value(at, end));
        if (!Double.isFinite(shorter)) {
          throw new CommandError("ERR value out of range for " + this);
        }
        numbers.append(shorter, out);
      } else {
        out.append(at, end - at);
      }
    }
  }

  private static boolean onlyNumbersFollow(long at, long limit) {
    long end = Numbers.end(at, limit);
    while (end > 0 && Memory.getByte(end) == ',') {
      end = Numbers.end(end + 1, limit);
    }
    return end > 0;
  }
}
