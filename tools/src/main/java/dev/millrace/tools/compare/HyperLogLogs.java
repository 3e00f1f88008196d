package dev.millrace.tools.compare;

import org.jspecify.annotations.Nullable;

/** Decodes HyperLogLogs, because equal ones can differ in their encoding and their cached count. */
final class HyperLogLogs {
  private static final int HEADER_BYTES = 16;
  private static final int REGISTERS = 16_384;
  private static final int REGISTER_BITS = 6;

  private HyperLogLogs() {}

  /** Returns one char per register, or null if the string is not a valid HyperLogLog. */
  static @Nullable String registersOf(String value) {
    if (value.startsWith("HYLL\0")
        && value.length() == HEADER_BYTES + REGISTERS * REGISTER_BITS / 8) {
      return dense(value + '\0');
    }
    return value.startsWith("HYLL\1") ? sparse(value) : null;
  }

  private static String dense(String padded) {
    StringBuilder registers = new StringBuilder();
    for (int bit = 8 * HEADER_BYTES; registers.length() < REGISTERS; bit += REGISTER_BITS) {
      int pair = padded.charAt(bit / 8) | (padded.charAt(bit / 8 + 1) << 8);
      registers.append((char) ((pair >> (bit % 8)) & 0x3f));
    }
    return registers.toString();
  }

  /** The runs are 00nnnnnn and 01nnnnnn nnnnnnnn for zeros, and 1vvvvvnn for other values. */
  private static @Nullable String sparse(String value) {
    StringBuilder registers = new StringBuilder();
    int at = HEADER_BYTES;
    while (at < value.length() && registers.length() <= REGISTERS) {
      int code = value.charAt(at++);
      if (code >= 0x80) {
        registers.repeat(((code >> 2) & 0x1f) + 1, (code & 3) + 1);
      } else if (code < 0x40) {
        registers.repeat(0, code + 1);
      } else if (at < value.length()) {
        registers.repeat(0, ((code & 0x3f) << 8) + value.charAt(at++) + 1);
      } else {
        return null;
      }
    }
    return registers.length() == REGISTERS ? registers.toString() : null;
  }
}
