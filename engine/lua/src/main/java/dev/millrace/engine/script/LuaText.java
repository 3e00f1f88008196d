package dev.millrace.engine.script;

import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/**
 * A frequently pushed string constant. Its off-heap copy is never freed.
 *
 * <p>Immutable.
 */
public final class LuaText {
  private final long address;
  private final int length;

  /** Creates a constant, encoding each char as one byte. */
  public LuaText(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    this.address = Native.bytes(Arena.global(), bytes);
    this.length = bytes.length;
  }

  /** Pushes the string onto the Lua stack. */
  public void push(long lua) {
    LuaApi.pushLString(lua, address, length);
  }

  /**
   * Pops a value and stores it under this string key in the table at the absolute stack {@code
   * index}.
   */
  public void set(long lua, int index) {
    push(lua);
    LuaApi.insert(lua, -2);
    LuaApi.rawSet(lua, index);
  }

  /**
   * Pushes the value under this string key in the table at the absolute stack {@code index}.
   * Returns its type.
   */
  public int get(long lua, int index) {
    push(lua);
    LuaApi.rawGet(lua, index);
    return LuaApi.type(lua, -1);
  }
}
