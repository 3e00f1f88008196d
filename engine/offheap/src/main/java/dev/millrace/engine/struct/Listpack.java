package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;

/**
 * A contiguous list of strings and integers that can be traversed in both directions.
 * Byte-compatible with Redis's listpack specification, so RDB and DUMP need no conversion:
 *
 * <pre>
 *   0             4           6
 *   | bytes (u32) | count u16 | element | element | ... | 0xFF |
 *
 *   element: | encoding and data | back length, 1 to 5 bytes |
 *
 *   0xxxxxxx                    number 0..127            10xxxxxx                 string of x bytes
 *   110xxxxx xxxxxxxx           number of 13 bits        1110xxxx xxxxxxxx        string of x bytes
 *   0xF1 + 2, 0xF2 + 3,         number of 16, 24,        0xF0 + u32               string of that length
 *   0xF3 + 4, 0xF4 + 8 bytes    32, 64 bits
 * </pre>
 *
 * <p>Integers are two's complement and, except for the 13-bit form, little-endian. The back length
 * is the length of encoding and data in 7-bit groups, most significant first, with the top bit set
 * in all but the first byte; it is read backwards. A count of 65535 means that the elements must be
 * counted.
 *
 * <p>Static functions over an address. Positions are offsets from the first byte, so they survive a
 * move; 0 means none. Inserted data must not point into the listpack. The caller must keep the
 * length at or below 2^31 - 1 bytes.
 *
 * <p>Owned by: executor thread.
 */
public final class Listpack {
  /** Length of an empty listpack: the header plus the end marker. */
  public static final int EMPTY_BYTES = 7;

  /** The count stored when the number of elements does not fit in the header. */
  public static final int UNKNOWN_COUNT = 0xFFFF;

  static final int COUNT = 4;
  static final int HEADER_BYTES = 6;
  static final int END = 0xFF;

  private static final int STRING_6_MAX = 63;
  private static final int STRING_12_MAX = 4095;
  static final int STRING_32 = 0xF0;
  private static final int INT_16 = 0xF1;
  private static final int INT_24 = 0xF2;
  private static final int INT_32 = 0xF3;
  static final int INT_64 = 0xF4;

  private Listpack() {}

  // Whole-list operations

  /** Writes an empty listpack of {@link #EMPTY_BYTES}. */
  public static void create(long lp) {
    Memory.putInt(lp, EMPTY_BYTES);
    Memory.putShort(lp + COUNT, (short) 0);
    Memory.putByte(lp + HEADER_BYTES, (byte) END);
  }

  /** Length in bytes, header and end marker included. */
  public static int bytes(long lp) {
    return Memory.getInt(lp);
  }

  /** Returns the number of elements. Above 65534 elements, this requires a full traversal. */
  public static int count(long lp) {
    int known = Memory.getShort(lp + COUNT) & 0xFFFF;
    if (known != UNKNOWN_COUNT) {
      return known;
    }
    int count = 0;
    int end = end(lp);
    for (int pos = HEADER_BYTES; pos != end; pos += elementBytes(lp, pos)) {
      count++;
    }
    if (count < UNKNOWN_COUNT) {
      Memory.putShort(lp + COUNT, (short) count);
    }
    return count;
  }

  /** Position of the end marker. Inserting here appends. */
  public static int end(long lp) {
    return bytes(lp) - 1;
  }

  // Traversal

  /** Position of the first element, or 0. */
  public static int first(long lp) {
    return end(lp) == HEADER_BYTES ? 0 : HEADER_BYTES;
  }

  /** Position of the last element, or 0. */
  public static int last(long lp) {
    return previous(lp, end(lp));
  }

  /** Position of the element after this one, or 0 after the last. */
  public static int next(long lp, int pos) {
    int next = pos + elementBytes(lp, pos);
    return next == end(lp) ? 0 : next;
  }

  /** Position of the previous element, or 0 if there is none. Also accepts {@link #end}. */
  public static int previous(long lp, int pos) {
    if (pos == HEADER_BYTES) {
      return 0;
    }
    int length = backLength(lp + pos);
    return pos - length - backBytes(length);
  }

  /**
   * Returns the position of the element at an index, or 0 if the index is out of range.
   *
   * @param index zero-based; negative values count from the end, with -1 for the last element
   */
  public static int seek(long lp, long index) {
    int count = Memory.getShort(lp + COUNT) & 0xFFFF;
    long left = index;
    boolean forward = index >= 0;
    if (count != UNKNOWN_COUNT) {
      if (left < 0) {
        left += count;
      }
      if (left < 0 || left >= count) {
        return 0;
      }
      forward = left <= count / 2;
      if (!forward) {
        left -= count;
      }
    }
    int pos = forward ? first(lp) : last(lp);
    if (forward) {
      for (; left > 0 && pos != 0; left--) {
        pos = next(lp, pos);
      }
    } else {
      for (; left < -1 && pos != 0; left++) {
        pos = previous(lp, pos);
      }
    }
    return pos;
  }

  /** Reads the element at a position. */
  public static void read(long lp, int pos, Element into) {
    long at = lp + pos;
    int head = Memory.getByte(at) & 0xFF;
    if (head < 0x80) {
      into.number(head);
    } else if (head < 0xC0) {
      into.string(at + 1, head & 0x3F);
    } else if (head < 0xE0) {
      into.number(thirteenBits(at, head));
    } else if (head < 0xF0) {
      into.string(at + 2, (head & 0xF) << 8 | (Memory.getByte(at + 1) & 0xFF));
    } else if (head == STRING_32) {
      into.string(at + 5, Memory.getInt(at + 1));
    } else {
      into.number(wideInteger(at, head));
    }
  }

  private static long thirteenBits(long at, int head) {
    long unsigned = (head & 0x1FL) << 8 | (Memory.getByte(at + 1) & 0xFF);
    return unsigned << 51 >> 51;
  }

  private static long wideInteger(long at, int head) {
    return switch (head) {
      case INT_16 -> Memory.getShort(at + 1);
      // Read four bytes, then shift out the encoding byte with sign extension.
      case INT_24 -> Memory.getInt(at) >> 8;
      case INT_32 -> Memory.getInt(at + 1);
      case INT_64 -> Memory.getLong(at + 1);
      default -> throw new IllegalStateException("not an element: " + head);
    };
  }

  /**
   * Finds the first element that equals the given string.
   *
   * @param from the position at which to start; 0 means that there is nothing to search
   * @param skip the number of elements to skip after each comparison, such as 1 for a hash's values
   * @return the element's position, or 0 if not found
   */
  public static int find(long lp, int from, long address, int length, int skip) {
    if (from == 0) {
      return 0;
    }
    boolean isNumber = Decimal.isLong(address, length);
    long number = isNumber ? Decimal.parse(address, length) : 0;
    int end = end(lp);
    int pos = from;
    while (pos != end) {
      long at = lp + pos;
      int head = Memory.getByte(at) & 0xFF;
      if (head >= 0x80 && head < 0xC0) {
        if ((head & 0x3F) == length && Memory.equal(at + 1, address, length)) {
          return pos;
        }
      } else if (isString(head)) {
        int bytes = dataBytes(at, head);
        if (bytes == length && Memory.equal(at + stringHeadBytes(head), address, length)) {
          return pos;
        }
      } else if (isNumber && integer(at, head) == number) {
        return pos;
      }
      pos += elementBytes(lp, pos);
      for (int i = skip; i > 0 && pos != end; i--) {
        pos += elementBytes(lp, pos);
      }
    }
    return 0;
  }

  /** Like {@link #find}, for an integer. */
  public static int findInteger(long lp, int from, long number, int skip) {
    if (from == 0) {
      return 0;
    }
    int end = end(lp);
    int pos = from;
    while (pos != end) {
      int head = Memory.getByte(lp + pos) & 0xFF;
      if (!isString(head) && integer(lp + pos, head) == number) {
        return pos;
      }
      pos += elementBytes(lp, pos);
      for (int i = skip; i > 0 && pos != end; i--) {
        pos += elementBytes(lp, pos);
      }
    }
    return 0;
  }

  private static boolean isString(int head) {
    return (head >= 0x80 && head < 0xC0) || (head >= 0xE0 && head <= STRING_32);
  }

  private static long integer(long at, int head) {
    if (head < 0x80) {
      return head;
    }
    return head < 0xE0 ? thirteenBits(at, head) : wideInteger(at, head);
  }

  private static int stringHeadBytes(int head) {
    if (head < 0xC0) {
      return 1;
    }
    return head < 0xF0 ? 2 : 5;
  }

  /** Returns the length of a string element's content, without its header. */
  private static int dataBytes(long at, int head) {
    if (head < 0xC0) {
      return head & 0x3F;
    }
    return head < 0xF0
        ? (head & 0xF) << 8 | (Memory.getByte(at + 1) & 0xFF)
        : Memory.getInt(at + 1);
  }

  // Lengths

  /** Returns the total size of the element at a position, including the trailing backlen field. */
  public static int elementBytes(long lp, int pos) {
    int head = Memory.getByte(lp + pos) & 0xFF;
    if (head < 0xC0) {
      // A small integer or a short string, whose backlen has one byte. Scans mostly meet these.
      return 2 + (head & 0x3F & -(head >>> 7));
    }
    int bytes = encodingBytes(lp + pos);
    return bytes + backBytes(bytes);
  }

  /** Returns the size of an element's encoding header and data, without the backlen field. */
  static int encodingBytes(long at) {
    int head = Memory.getByte(at) & 0xFF;
    if (head < 0x80) {
      return 1;
    }
    if (head < 0xC0) {
      return 1 + (head & 0x3F);
    }
    if (head < 0xE0) {
      return 2;
    }
    if (head < 0xF0) {
      return 2 + ((head & 0xF) << 8 | (Memory.getByte(at + 1) & 0xFF));
    }
    return switch (head) {
      case STRING_32 -> 5 + Memory.getInt(at + 1);
      case INT_16 -> 3;
      case INT_24 -> 4;
      case INT_32 -> 5;
      case INT_64 -> 9;
      default -> throw new IllegalStateException("not an element: " + head);
    };
  }

  /** The encoded size of a string, including the trailing backlen field. */
  public static int encodedBytes(long address, int length) {
    if (Decimal.isLong(address, length)) {
      return encodedBytes(Decimal.parse(address, length));
    }
    int bytes = stringBytes(length);
    return bytes + backBytes(bytes);
  }

  /** The encoded size of an integer, including the trailing backlen field. */
  public static int encodedBytes(long number) {
    return integerBytes(number) + 1;
  }

  private static int stringBytes(int length) {
    if (length <= STRING_6_MAX) {
      return 1 + length;
    }
    return (length <= STRING_12_MAX ? 2 : 5) + length;
  }

  private static int integerBytes(long v) {
    if (v >= 0 && v <= 127) {
      return 1;
    }
    if (v >= -4096 && v <= 4095) {
      return 2;
    }
    if (v == (short) v) {
      return 3;
    }
    if (v >= -(1 << 23) && v < 1 << 23) {
      return 4;
    }
    return v == (int) v ? 5 : 9;
  }

  /**
   * Returns the size of an element's backlen field. Redis's thresholds above 127 are off by one: a
   * length of 16383 takes three bytes, although it fits in two. This method copies that quirk,
   * because listpack validation checks the field's size.
   */
  static int backBytes(int length) {
    if (length <= 127) {
      return 1;
    }
    if (length < 16383) {
      return 2;
    }
    if (length < 2097151) {
      return 3;
    }
    return length < 268435455 ? 4 : 5;
  }

  /** Reads the backlen field (the element's trailing length) that ends just before this address. */
  private static int backLength(long end) {
    long at = end - 1;
    int value = Memory.getByte(at) & 0x7F;
    for (int shift = 7; (Memory.getByte(at) & 0x80) != 0; shift += 7) {
      at--;
      value |= (Memory.getByte(at) & 0x7F) << shift;
    }
    return value;
  }

  // Modification

  /**
   * Inserts a string at {@code pos}, which may be the {@link #end}. There must be {@link
   * #encodedBytes} of free space after the listpack.
   */
  public static void insert(long lp, int pos, long address, int length) {
    if (Decimal.isLong(address, length)) {
      insert(lp, pos, Decimal.parse(address, length));
      return;
    }
    int bytes = stringBytes(length);
    shiftTail(lp, pos, bytes + backBytes(bytes));
    addToCount(lp, 1);
    writeString(lp + pos, address, length, bytes);
  }

  /** Like {@link #insert(long, int, long, int)}, for an integer. */
  public static void insert(long lp, int pos, long number) {
    int bytes = integerBytes(number);
    shiftTail(lp, pos, bytes + 1);
    addToCount(lp, 1);
    writeInteger(lp + pos, number, bytes);
  }

  /**
   * Prepends a string by moving the header to a lower address, so that no element moves. There must
   * be {@link #encodedBytes} of free space before the listpack.
   *
   * @return the listpack's new address
   */
  public static long prepend(long lp, long address, int length) {
    if (Decimal.isLong(address, length)) {
      return prepend(lp, Decimal.parse(address, length));
    }
    int bytes = stringBytes(length);
    long lower = moveHeaderDown(lp, bytes + backBytes(bytes));
    writeString(lower + HEADER_BYTES, address, length, bytes);
    return lower;
  }

  /** Like {@link #prepend(long, long, int)}, for an integer. */
  public static long prepend(long lp, long number) {
    int bytes = integerBytes(number);
    long lower = moveHeaderDown(lp, bytes + 1);
    writeInteger(lower + HEADER_BYTES, number, bytes);
    return lower;
  }

  /**
   * Moves the header to a lower address to make space for one element. The new header may overlap
   * the old one.
   */
  private static long moveHeaderDown(long lp, int bytes) {
    int length = bytes(lp) + bytes;
    short count = Memory.getShort(lp + COUNT);
    long lower = lp - bytes;
    Memory.putInt(lower, length);
    Memory.putShort(lower + COUNT, count);
    addToCount(lower, 1);
    return lower;
  }

  /**
   * Removes consecutive elements. Afterwards {@code pos} refers to the next element or the end.
   *
   * @param count the maximum number to remove
   * @return the number removed
   */
  public static int remove(long lp, int pos, int count) {
    int end = end(lp);
    int after = pos;
    int removed = 0;
    while (removed < count && after != end) {
      after += elementBytes(lp, after);
      removed++;
    }
    shiftTail(lp, after, pos - after);
    addToCount(lp, -removed);
    return removed;
  }

  /** By how many bytes a {@link #replace} would lengthen the listpack; may be negative. */
  public static int replaceGrowth(long lp, int pos, long address, int length) {
    return encodedBytes(address, length) - elementBytes(lp, pos);
  }

  /** Like {@link #replaceGrowth(long, int, long, int)}, for an integer. */
  public static int replaceGrowth(long lp, int pos, long number) {
    return encodedBytes(number) - elementBytes(lp, pos);
  }

  /** Replaces an element with a string. There must be space after the listpack for any growth. */
  public static void replace(long lp, int pos, long address, int length) {
    if (Decimal.isLong(address, length)) {
      replace(lp, pos, Decimal.parse(address, length));
      return;
    }
    int bytes = stringBytes(length);
    int old = elementBytes(lp, pos);
    shiftTail(lp, pos + old, bytes + backBytes(bytes) - old);
    writeString(lp + pos, address, length, bytes);
  }

  /** Like {@link #replace(long, int, long, int)}, for an integer. */
  public static void replace(long lp, int pos, long number) {
    int bytes = integerBytes(number);
    int old = elementBytes(lp, pos);
    shiftTail(lp, pos + old, bytes + 1 - old);
    writeInteger(lp + pos, number, bytes);
  }

  /**
   * Appends all elements of another listpack. There must be {@code bytes(other) - EMPTY_BYTES} of
   * free space after the target.
   */
  public static void append(long lp, long other) {
    int bytes = bytes(other) - EMPTY_BYTES;
    int end = end(lp);
    int ours = Memory.getShort(lp + COUNT) & 0xFFFF;
    int theirs = Memory.getShort(other + COUNT) & 0xFFFF;
    Memory.copy(other + HEADER_BYTES, lp + end, bytes + 1);
    Memory.putInt(lp, end + bytes + 1);
    Memory.putShort(lp + COUNT, (short) Math.min(ours + theirs, UNKNOWN_COUNT));
  }

  /** The size of a listpack containing the elements from {@code pos} to the end. */
  public static int tailBytes(long lp, int pos) {
    return bytes(lp) - (pos - HEADER_BYTES);
  }

  /**
   * Copies the elements from {@code pos} to the end into a new listpack. The target must have room
   * for {@link #tailBytes} bytes.
   */
  public static void copyTail(long lp, int pos, long to) {
    int end = end(lp);
    int count = 0;
    for (int at = pos; at != end; at += elementBytes(lp, at)) {
      count++;
    }
    Memory.putInt(to, end - pos + EMPTY_BYTES);
    Memory.putShort(to + COUNT, (short) Math.min(count, UNKNOWN_COUNT));
    Memory.copy(lp + pos, to + HEADER_BYTES, end - pos + 1L);
  }

  /** Shifts the bytes from {@code pos} to the end by a signed distance. */
  private static void shiftTail(long lp, int pos, int by) {
    if (by == 0) {
      return;
    }
    int bytes = bytes(lp);
    Memory.copy(lp + pos, lp + pos + by, bytes - pos);
    Memory.putInt(lp, bytes + by);
  }

  private static void addToCount(long lp, int change) {
    int count = Memory.getShort(lp + COUNT) & 0xFFFF;
    if (count != UNKNOWN_COUNT) {
      // The 16-bit count cannot overflow. Once it reaches 65535 (UNKNOWN_COUNT), it is no longer
      // updated.
      Memory.putShort(lp + COUNT, (short) (count + change));
    }
  }

  private static void writeString(long at, long address, int length, int bytes) {
    int head = bytes - length;
    if (head == 1) {
      Memory.putByte(at, (byte) (0x80 | length));
    } else if (head == 2) {
      Memory.putByte(at, (byte) (0xE0 | length >> 8));
      Memory.putByte(at + 1, (byte) length);
    } else {
      Memory.putByte(at, (byte) STRING_32);
      Memory.putInt(at + 1, length);
    }
    Memory.copy(address, at + head, length);
    writeBackLength(at + bytes, bytes);
  }

  private static void writeInteger(long at, long v, int bytes) {
    switch (bytes) {
      case 1 -> Memory.putByte(at, (byte) v);
      case 2 -> {
        Memory.putByte(at, (byte) (0xC0 | (v >> 8 & 0x1F)));
        Memory.putByte(at + 1, (byte) v);
      }
      case 3 -> {
        Memory.putByte(at, (byte) INT_16);
        Memory.putShort(at + 1, (short) v);
      }
      case 4 -> Memory.putInt(at, (int) v << 8 | INT_24);
      case 5 -> {
        Memory.putByte(at, (byte) INT_32);
        Memory.putInt(at + 1, (int) v);
      }
      default -> {
        Memory.putByte(at, (byte) INT_64);
        Memory.putLong(at + 1, v);
      }
    }
    Memory.putByte(at + bytes, (byte) bytes);
  }

  private static void writeBackLength(long at, int length) {
    int more = backBytes(length) - 1;
    Memory.putByte(at, (byte) (length >>> (7 * more)));
    for (int i = 1; i <= more; i++) {
      Memory.putByte(at + i, (byte) (length >>> (7 * (more - i)) | 0x80));
    }
  }
}
