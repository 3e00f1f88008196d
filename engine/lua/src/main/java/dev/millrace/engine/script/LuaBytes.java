package dev.millrace.engine.script;

import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The bytes of a Lua string, read in place. Valid while the string is on the stack. */
record LuaBytes(long address, int length) {
  /** The string or number at a stack index; a number is converted in place. */
  static LuaBytes of(long lua, int index) {
    return new LuaBytes(LuaApi.toText(lua, index), (int) LuaApi.objectLength(lua, index));
  }

  /** A string or number argument; raises a Lua error for other types. */
  static LuaBytes ofArgument(long lua, int index) {
    if (!LuaValues.isText(lua, index)) {
      throw LuaValues.wrongType(lua, index, "string");
    }
    return of(lua, index);
  }

  /** The unsigned byte at a position, or 0 outside the string. */
  int at(int position) {
    return position >= 0 && position < length ? Native.getByte(address + position) & 0xff : 0;
  }

  LuaBytes slice(int from, int bytes) {
    return new LuaBytes(address + Objects.checkFromIndexSize(from, bytes, length), bytes);
  }

  /** Pushes a copy, within the state's memory limit. */
  void push(LuaState state, long lua) {
    state.requireRoom(length);
    LuaApi.pushLString(lua, address, length);
  }

  String text() {
    LuaValues.requireHeap(length);
    return new String(Native.bytes(address, length), StandardCharsets.ISO_8859_1);
  }
}
