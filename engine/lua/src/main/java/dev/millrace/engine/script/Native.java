package dev.millrace.engine.script;

import dev.millrace.engine.memory.Memory;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Raw access to memory owned by Lua or C, which Millrace's checked memory mode does not track. */
final class Native {
  /** First byte of compiled Lua code. */
  static final byte BINARY_CHUNK = 27;

  private static final MemorySegment ALL = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);

  private Native() {}

  static byte getByte(long address) {
    return Memory.rawByte(address);
  }

  static void putByte(long address, byte value) {
    Memory.rawPutByte(address, value);
  }

  static void copy(long from, long to, long bytes) {
    Memory.rawCopy(from, to, bytes);
  }

  static int getInt(long address) {
    return Memory.rawInt(address);
  }

  static void putInt(long address, int value) {
    Memory.rawPutInt(address, value);
  }

  static long getLong(long address) {
    return Memory.rawLong(address);
  }

  static void putLong(long address, long value) {
    Memory.rawPutLong(address, value);
  }

  static void addLong(long address, long amount) {
    putLong(address, getLong(address) + amount);
  }

  static boolean equal(long first, long second, long bytes) {
    return Memory.rawEqual(first, second, bytes);
  }

  static byte[] bytes(long address, int length) {
    byte[] copy = new byte[length];
    MemorySegment.copy(ALL, ValueLayout.JAVA_BYTE, address, copy, 0, length);
    return copy;
  }

  /** A zero-copy view, which must not outlive the memory. */
  static ByteBuffer view(long address, long length) {
    return ALL.asSlice(address, length).asByteBuffer();
  }

  /** Reads a zero-terminated C string. Returns an empty string for a null address. */
  static String text(long address) {
    if (address == 0) {
      return "";
    }
    int length = 0;
    while (getByte(address + length) != 0) {
      length++;
    }
    return new String(bytes(address, length), StandardCharsets.ISO_8859_1);
  }

  /** Copies an array to native memory and returns its address. */
  static long bytes(Arena arena, byte[] value) {
    MemorySegment copy = arena.allocate(Math.max(1, value.length));
    MemorySegment.copy(value, 0, copy, ValueLayout.JAVA_BYTE, 0, value.length);
    return copy.address();
  }

  /** Copies a string to a zero-terminated C string, one byte per char. */
  static long cString(Arena arena, String value) {
    byte[] bytes = value.getBytes(StandardCharsets.ISO_8859_1);
    MemorySegment copy = arena.allocate(bytes.length + 1L);
    MemorySegment.copy(bytes, 0, copy, ValueLayout.JAVA_BYTE, 0, bytes.length);
    return copy.address();
  }

  static long allocate(Arena arena, long bytes) {
    return arena.allocate(bytes, Long.BYTES).address();
  }
}
