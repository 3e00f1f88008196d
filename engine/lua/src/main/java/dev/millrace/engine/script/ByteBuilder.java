package dev.millrace.engine.script;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealText;

/**
 * Builds one string at a time for the Lua libraries. The buffer is off the Java heap and counts
 * toward the state's memory limit.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class ByteBuilder {
  private static final int BYTES_MIN = 1 << 10;
  private static final int BYTES_KEPT = 1 << 20;

  private final LuaMemory memory;
  private long address;
  private long capacity;
  private int length;

  ByteBuilder(LuaMemory memory) {
    this.memory = memory;
  }

  int length() {
    return length;
  }

  void clear() {
    length = 0;
    if (capacity > BYTES_KEPT) {
      free();
    }
  }

  void free() {
    memory.free(address, capacity);
    address = 0;
    capacity = 0;
  }

  ByteBuilder add(int value) {
    reserve(1);
    Native.putByte(address + length, (byte) value);
    length++;
    return this;
  }

  ByteBuilder add(LuaBytes value) {
    reserve(value.length());
    Native.copy(value.address(), address + length, value.length());
    length += value.length();
    return this;
  }

  ByteBuilder add(String ascii) {
    for (int i = 0; i < ascii.length(); i++) {
      add(ascii.charAt(i));
    }
    return this;
  }

  /** Adds a number as {@code printf("%.<precision>g")} writes it. */
  void addNumber(double value, int precision) {
    reserve(RealText.MAX_LENGTH);
    long end = address + length;
    Memory.adopt(end, RealText.MAX_LENGTH);
    length += RealText.write(value, precision, end);
    Memory.disown(end);
  }

  /** Adds the low {@code count} bytes of a value, most significant first. */
  ByteBuilder addBigEndian(long value, int count) {
    for (int i = count - 1; i >= 0; i--) {
      add((int) (value >>> (8 * i)));
    }
    return this;
  }

  private void reserve(int more) {
    if (more > capacity - length) {
      grow(Math.max((long) length + more, Math.max(BYTES_MIN, 2 * capacity)));
    }
  }

  private void grow(long wanted) {
    memory.requireRoom(wanted - capacity);
    long moved = memory.resize(address, capacity, wanted);
    if (moved == 0) {
      throw LuaError.NO_MEMORY;
    }
    address = moved;
    capacity = wanted;
  }

  /** Pushes the content as a Lua string. */
  void push(long lua) {
    memory.requireRoom(length);
    LuaApi.pushLString(lua, address, length);
  }
}
