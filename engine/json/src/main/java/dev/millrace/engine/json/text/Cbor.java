package dev.millrace.engine.json.text;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.value.ValueFormatException;

/**
 * Turns the CBOR (RFC 8949) in which RedisJSON 8.8 saves a document into JSON text. Arrays of
 * numbers are the little-endian typed arrays of RFC 8746.
 *
 * <p>Owned by: one thread, for one document.
 */
public final class Cbor {
  private static final int UNSIGNED = 0;
  private static final int NEGATIVE = 1;
  private static final int BYTES = 2;
  private static final int STRING = 3;
  private static final int ARRAY = 4;
  private static final int MAP = 5;
  private static final int TAG = 6;

  /**
   * Each CBOR item has a numeric argument, such as a length. An argument below 24 is stored in the
   * low five bits of the item's first byte. Otherwise those bits hold 24, 25, 26 or 27, and the
   * argument follows in 1, 2, 4 or 8 bytes.
   */
  private static final int ARGUMENT_FOLLOWS = 24;

  /**
   * The tag of a typed array has the bits {@code 0b010fsell}. Bit f means float, s means signed, e
   * means little-endian, and ll selects the element width.
   */
  private static final int TYPED_ARRAYS = 64;

  private static final int FLOAT = 16;
  private static final int SIGNED = 8;
  private static final int LITTLE_ENDIAN = 4;

  /** RedisJSON's private CBOR tag for an array of bfloat16 numbers. */
  private static final int BF16_ARRAY = 0x10000;

  private final Numbers numbers;
  private final Text out;
  private final long limit;
  private long at;

  private Cbor(long address, long bytes, Numbers numbers, Text out) {
    this.at = address;
    this.limit = address + bytes;
    this.numbers = numbers;
    this.out = out;
  }

  /** Appends the document's text, which {@link JsonParser} must still validate. */
  public static void decode(long address, long bytes, Numbers numbers, Text out)
      throws ValueFormatException {
    Cbor cbor = new Cbor(address, bytes, numbers, out);
    cbor.value(0);
    require(cbor.at == cbor.limit);
  }

  private void value(int depth) throws ValueFormatException {
    require(depth <= JsonParser.DEPTH_MAX);
    int head = Memory.getByte(take(1)) & 0xff;
    long argument = argument(head);
    switch (head >> 5) {
      case UNSIGNED -> out.append(Long.toUnsignedString(argument));
      case NEGATIVE -> {
        require(argument >= 0);
        out.appendInteger(-1 - argument);
      }
      case STRING -> Strings.quote(take(argument), argument, out);
      case ARRAY, MAP -> container(head >> 5 == MAP, argument, depth);
      case TAG -> typedArray(argument);
      case BYTES -> require(false);
      default -> simple(head & 0x1f, argument);
    }
  }

  private void container(boolean isMap, long count, int depth) throws ValueFormatException {
    require(count >= 0);
    out.append(isMap ? '{' : '[');
    for (long i = 0; i < count; i++) {
      out.append(i == 0 ? "" : ",");
      value(depth + 1);
      if (isMap) {
        out.append(':');
        value(depth + 1);
      }
    }
    out.append(isMap ? '}' : ']');
  }

  private void simple(int kind, long bits) throws ValueFormatException {
    switch (kind) {
      case 20 -> out.append("false");
      case 21 -> out.append("true");
      case 22 -> out.append("null");
      case 25, 26, 27 -> real(floatOf(bits, 1 << kind - ARGUMENT_FOLLOWS));
      default -> require(false);
    }
  }

  private void typedArray(long tag) throws ValueFormatException {
    boolean isFloat = tag == BF16_ARRAY || (tag & FLOAT) != 0;
    int width = tag == BF16_ARRAY ? 2 : (isFloat ? 2 : 1) << (tag & 3);
    require(
        tag == BF16_ARRAY
            || (tag >= TYPED_ARRAYS
                && tag < TYPED_ARRAYS + FLOAT + SIGNED - 1
                && (width == 1 || (tag & LITTLE_ENDIAN) != 0)));
    int head = Memory.getByte(take(1)) & 0xff;
    long bytes = argument(head);
    require(head >> 5 == BYTES && bytes % width == 0);
    long first = take(bytes);
    int unusedBits = Long.SIZE - width * Byte.SIZE;
    out.append('[');
    for (long element = first; element < first + bytes; element += width) {
      long bits = Long.reverseBytes(bigEndian(element, width)) >>> unusedBits;
      out.append(element == first ? "" : ",");
      if (tag == BF16_ARRAY) {
        real(Precision.BF16.shorten(Float.intBitsToFloat((int) bits << Short.SIZE)));
      } else if (isFloat) {
        real(
            (width == 2 ? Precision.FP16 : width == 4 ? Precision.FP32 : Precision.FP64)
                .shorten(floatOf(bits, width)));
      } else if ((tag & SIGNED) != 0) {
        out.appendInteger(bits << unusedBits >> unusedBits);
      } else {
        out.append(Long.toUnsignedString(bits));
      }
    }
    out.append(']');
  }

  private static double floatOf(long bits, int width) {
    return width == 2
        ? Float.float16ToFloat((short) bits)
        : width == 4 ? Float.intBitsToFloat((int) bits) : Double.longBitsToDouble(bits);
  }

  private void real(double value) throws ValueFormatException {
    require(Double.isFinite(value));
    numbers.append(value, out);
  }

  private long argument(int head) throws ValueFormatException {
    int small = head & 0x1f;
    if (small < ARGUMENT_FOLLOWS) {
      return small;
    }
    int width = 1 << small - ARGUMENT_FOLLOWS;
    require(width <= Long.BYTES);
    return bigEndian(take(width), width);
  }

  private static long bigEndian(long address, int width) {
    long value = 0;
    for (int i = 0; i < width; i++) {
      value = value << Byte.SIZE | Memory.getByte(address + i) & 0xff;
    }
    return value;
  }

  private long take(long bytes) throws ValueFormatException {
    require(bytes >= 0 && bytes <= limit - at);
    at += bytes;
    return at - bytes;
  }

  private static void require(boolean isValid) throws ValueFormatException {
    if (!isValid) {
      throw new ValueFormatException("a JSON document with invalid or unsupported CBOR");
    }
  }
}
