package dev.millrace.engine.value;

import dev.millrace.engine.memory.Memory;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The RDB form of a Redis module's value: type byte 7, a 64-bit ID, fields, and an end marker. The
 * ID holds a name of nine characters with six bits each, then a ten-bit encoding version. Each
 * field begins with its kind, so that a reader without the module can skip it.
 */
public final class ModuleRdb {
  /** The type byte. */
  public static final int TYPE = 7;

  private static final String NAME_LETTERS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  private static final int LETTER_BITS = 6;
  private static final int VERSION_BITS = 10;

  private static final byte LONG_LENGTH = (byte) 0x81;
  private static final int END = 0;
  private static final int UNSIGNED = 2;
  private static final int DOUBLE = 4;
  private static final int STRING = 5;

  private ModuleRdb() {}

  /** Packs a type name and an encoding version into a 64-bit module type ID. */
  public static long id(String name, int version) {
    long id = 0;
    for (int i = 0; i < name.length(); i++) {
      id = id << LETTER_BITS | NAME_LETTERS.indexOf(name.charAt(i));
    }
    return id << VERSION_BITS | version;
  }

  static int version(long id) {
    return (int) id & (1 << VERSION_BITS) - 1;
  }

  /**
   * Extracts the type name from a module type ID. This is the name that the TYPE command reports.
   */
  public static String name(long id) {
    StringBuilder name = new StringBuilder();
    for (int shift = Long.SIZE - LETTER_BITS; shift >= VERSION_BITS; shift -= LETTER_BITS) {
      name.append(NAME_LETTERS.charAt((int) (id >>> shift) & (1 << LETTER_BITS) - 1));
    }
    return name.toString();
  }

  /** Returns the module type name in a DUMP payload, or null if it is not a module value. */
  public static @Nullable String nameIn(long payload, long bytes) {
    if (bytes < 2 + Long.BYTES
        || Memory.getByte(payload) != TYPE
        || Memory.getByte(payload + 1) != LONG_LENGTH) {
      return null;
    }
    long id = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      id = id << Byte.SIZE | Byte.toUnsignedLong(Memory.getByte(payload + 2 + i));
    }
    return name(id);
  }

  static String describe(long id) {
    String name = name(id);
    String plain = name.equals("vectorset") ? "a vector set, " : "";
    return "%s (%sencoding version %d)".formatted(name, plain, version(id));
  }

  /** Begins a value. */
  public static void begin(ValueSink to, long id) {
    to.type(TYPE);
    to.length(id);
  }

  public static void writeUnsigned(ValueSink to, long value) {
    to.length(UNSIGNED);
    to.length(value);
  }

  public static void writeDouble(ValueSink to, double value) {
    to.length(DOUBLE);
    to.eightBytes(Double.doubleToRawLongBits(value));
  }

  /** Begins a string field. The caller then writes the string, in one piece or incrementally. */
  public static void beginString(ValueSink to) {
    to.length(STRING);
  }

  /** Ends a value. */
  public static void end(ValueSink to) {
    to.length(END);
  }

  public static long readUnsigned(ValueSource from) throws IOException {
    expect(from, UNSIGNED);
    return from.number();
  }

  public static double readDouble(ValueSource from) throws IOException {
    expect(from, DOUBLE);
    return Double.longBitsToDouble(from.eightBytes());
  }

  /** Reads a string field, as {@link ValueSource#string} does. */
  public static void readString(ValueSource from) throws IOException {
    expect(from, STRING);
    from.string();
  }

  /** Reads the end marker. */
  public static void readEnd(ValueSource from) throws IOException {
    expect(from, END);
  }

  private static void expect(ValueSource from, int kind) throws IOException {
    if (from.number() != kind) {
      throw new ValueFormatException("unexpected field type in a module value");
    }
  }
}
