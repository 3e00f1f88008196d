package dev.millrace.engine.value.set;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.Dict;

/**
 * Layout of one member of a large set, stored in its own off-heap block:
 *
 * <pre>
 *   | length, 1 byte, or 0xFF and 4 bytes | bytes |
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
public final class MemberItem {
  static final Dict.Keys KEYS =
      new Dict.Keys() {
        @Override
        public boolean matches(long item, long address, int length) {
          return length(item) == length && Memory.equal(address(item), address, length);
        }

        @Override
        public long hash(long item) {
          return Memory.hash(address(item), length(item));
        }
      };

  private static final int LONG = 0xFF;

  private MemberItem() {}

  static long create(SlabAllocator memory, long address, int length) {
    long item = memory.allocate(bytes(length));
    putLength(item, length);
    Staging.copy(address, address(item), length);
    return item;
  }

  /** Returns the item size in bytes for a member of the given length. */
  public static long bytes(int length) {
    return (length < LONG ? 1 : 5) + (long) length;
  }

  public static void putLength(long item, int length) {
    if (length < LONG) {
      Memory.putByte(item, (byte) length);
    } else {
      Memory.putByte(item, (byte) LONG);
      Memory.putInt(item + 1, length);
    }
  }

  public static int length(long item) {
    int length = Memory.getByte(item) & 0xFF;
    return length < LONG ? length : Memory.getInt(item + 1);
  }

  public static long address(long item) {
    return item + ((Memory.getByte(item) & 0xFF) < LONG ? 1 : 5);
  }
}
