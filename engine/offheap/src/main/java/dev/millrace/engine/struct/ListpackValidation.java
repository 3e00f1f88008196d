package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * Checks whether untrusted bytes form a valid {@link Listpack}.
 *
 * <p>Stateless and thread-safe.
 */
public final class ListpackValidation {
  private ListpackValidation() {}

  /**
   * Validates the total length, the element count, and every element with its backlen field. Never
   * reads out of bounds.
   */
  public static boolean isValid(long lp, long bytes) {
    if (!hasBounds(lp, bytes)) {
      return false;
    }
    int end = (int) bytes - 1;
    int count = 0;
    int pos = Listpack.HEADER_BYTES;
    while (pos != end) {
      int length = validElementBytes(lp, pos, end);
      if (length == 0) {
        return false;
      }
      pos += length;
      count++;
    }
    return hasCount(lp, count);
  }

  /** Whether the header has this total length, and the last byte is the end marker. */
  public static boolean hasBounds(long lp, long bytes) {
    return bytes >= Listpack.EMPTY_BYTES
        && Memory.getInt(lp) == bytes
        && (Memory.getByte(lp + bytes - 1) & 0xFF) == Listpack.END;
  }

  /** Whether the header agrees with the number of elements that were found. */
  public static boolean hasCount(long lp, long count) {
    int claimed = Memory.getShort(lp + Listpack.COUNT) & 0xFFFF;
    return claimed == Listpack.UNKNOWN_COUNT || claimed == count;
  }

  /**
   * Returns the element's size, or 0 if the element overruns the listpack or has a wrong backlen
   * field.
   */
  public static int validElementBytes(long lp, int pos, int end) {
    // Small integers and short strings are most of what a start has to check.
    int head = Memory.getByte(lp + pos) & 0xFF;
    if (head < 0x80) {
      return Memory.getByte(lp + pos + 1) == 1 ? 2 : 0;
    }
    if (head < 0xE0) {
      int bytes = head < 0xC0 ? 1 + (head & 0x3F) : 2;
      return bytes < end - pos && Memory.getByte(lp + pos + bytes) == bytes ? bytes + 1 : 0;
    }
    return validLongElementBytes(lp, pos, end);
  }

  private static int validLongElementBytes(long lp, int pos, int end) {
    int head = Memory.getByte(lp + pos) & 0xFF;
    int headBytes = head == Listpack.STRING_32 ? 5 : 2;
    if (head > Listpack.INT_64 || end - pos < headBytes) {
      return 0;
    }
    if (head == Listpack.STRING_32
        && Integer.compareUnsigned(Memory.getInt(lp + pos + 1), end - pos) > 0) {
      return 0;
    }
    int bytes = Listpack.encodingBytes(lp + pos);
    if (bytes < 0 || bytes > end - pos) {
      return 0;
    }
    int back = Listpack.backBytes(bytes);
    if (back > end - pos - bytes) {
      return 0;
    }
    // Decode the element's trailing length (backlen), which is read backwards. Stop after the
    // expected number of bytes, or corrupt data could cause a read before the start of the
    // listpack.
    long at = lp + pos + bytes + back - 1;
    int value = 0;
    for (int i = 0; i < back; i++) {
      int part = Memory.getByte(at - i) & 0xFF;
      if (part >= 0x80 == (i == back - 1)) {
        return 0;
      }
      value |= (part & 0x7F) << (7 * i);
    }
    return value == bytes ? bytes + back : 0;
  }
}
