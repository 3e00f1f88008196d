package dev.millrace.engine.bloom;

import dev.millrace.engine.memory.Memory;

/**
 * The memory layout that all sketches share: a small block, the <i>head</i>, and the arrays that it
 * points to.
 *
 * <pre>
 *  head:  0        8                   headBytes
 *         | arrays | the type's fields | slot | slot | …
 *
 *  slot:  0         8       16                  slotBytes
 *         | address | bytes | the type's fields |
 * </pre>
 */
record Layout(int headBytes, int slotBytes) {
  /** The offset of a type's first field in the head. */
  static final int HEAD_FIELDS = 8;

  /** The offset of a type's first field in a slot. */
  static final int SLOT_FIELDS = 16;

  /** The maximum size of one array. */
  static final long ARRAY_BYTES_MAX = 1L << 33;

  static int arrays(long head) {
    return Memory.getInt(head);
  }

  static void putArrays(long head, int arrays) {
    Memory.putInt(head, arrays);
  }

  static double getDouble(long address) {
    return Double.longBitsToDouble(Memory.getLong(address));
  }

  static void putDouble(long address, double value) {
    Memory.putLong(address, Double.doubleToRawLongBits(value));
  }

  static long getUnsignedInt(long address) {
    return Integer.toUnsignedLong(Memory.getInt(address));
  }

  static void addLong(long address, long change) {
    Memory.putLong(address, Memory.getLong(address) + change);
  }

  /** The size of a head with this many slots. */
  long bytesWith(int arrays) {
    return headBytes + (long) arrays * slotBytes;
  }

  long slot(long head, int index) {
    return head + bytesWith(index);
  }

  long array(long head, int index) {
    return Memory.getLong(slot(head, index));
  }

  long bytes(long head, int index) {
    return Memory.getLong(slot(head, index) + Long.BYTES);
  }

  void putArray(long head, int index, long array, long bytes) {
    Memory.putLong(slot(head, index), array);
    Memory.putLong(slot(head, index) + Long.BYTES, bytes);
  }

  /** The size of all arrays. */
  long totalBytes(long head) {
    long total = 0;
    for (int i = 0; i < arrays(head); i++) {
      total += bytes(head, i);
    }
    return total;
  }
}
