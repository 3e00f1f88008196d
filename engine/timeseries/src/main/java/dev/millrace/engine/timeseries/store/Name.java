package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/** An off-heap string: its length (4 bytes), then its bytes. */
public final class Name {
  static final int HEADER_BYTES = 4;

  private Name() {}

  static long create(SlabAllocator memory, long address, int length) {
    long name = memory.allocate((long) HEADER_BYTES + length);
    write(name, address, length);
    return name;
  }

  static void write(long name, long address, int length) {
    Memory.putInt(name, length);
    Memory.copy(address, address(name), length);
  }

  /** Frees the block, if any, whose address is stored at {@code field}, and stores another. */
  static void replace(SlabAllocator memory, long field, long block) {
    if (Memory.getLong(field) != 0) {
      memory.free(Memory.getLong(field));
    }
    Memory.putLong(field, block);
  }

  public static long address(long name) {
    return name + HEADER_BYTES;
  }

  public static int length(long name) {
    return Memory.getInt(name);
  }

  static byte[] bytes(long name) {
    return Memory.bytes(address(name), length(name));
  }

  /** The address after the last byte. */
  static long end(long name) {
    return address(name) + length(name);
  }

  public static boolean is(long name, long address, int length) {
    return length(name) == length && Memory.equal(address(name), address, length);
  }

  public static int compare(long name, long other) {
    return Memory.compare(address(name), length(name), address(other), length(other));
  }
}
