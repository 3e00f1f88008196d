package dev.millrace.engine.script;

import static dev.millrace.engine.script.Structs.NODE_BYTES;
import static dev.millrace.engine.script.Structs.NODE_KEY;
import static dev.millrace.engine.script.Structs.TABLE_FREE_END;
import static dev.millrace.engine.script.Structs.TABLE_HASH_SHIFT;
import static dev.millrace.engine.script.Structs.VALUE_BYTES;
import static dev.millrace.engine.script.Structs.VALUE_TYPE;

/**
 * Stores values in tables whose size a script decides. The allocator has no limit while Java runs,
 * so these raise Lua's memory error before a table doubles beyond the limit (L7).
 */
final class TableGrowth {
  private TableGrowth() {}

  /** As {@link LuaApi#rawSet}. */
  static void set(LuaState state, long lua, int index) {
    if (mayExceedLimit(state, LuaLayout.object(lua, index))) {
      LuaApi.pushValue(lua, -2);
      requireRoomForKey(state, lua, index < 0 ? index - 1 : index);
    }
    LuaApi.rawSet(lua, index);
  }

  /** As {@link LuaApi#rawSetAt}. */
  static void setAt(LuaState state, long lua, int index, int position) {
    long table = LuaLayout.object(lua, index);
    if (!isInArray(table, position) && mayExceedLimit(state, table)) {
      LuaApi.pushNumber(lua, position);
      requireRoomForKey(state, lua, index < 0 ? index - 1 : index);
    }
    LuaApi.rawSetAt(lua, index, position);
  }

  private static boolean mayExceedLimit(LuaState state, long table) {
    return !state.hasRoom(arrayGrowth(table) + hashGrowth(table)) && !hasFreeNode(table);
  }

  /** Pops a key, and raises the error if the table must grow beyond the limit to take it. */
  private static void requireRoomForKey(LuaState state, long lua, int index) {
    long table = LuaLayout.object(lua, index);
    boolean isNumber = LuaApi.type(lua, -1) == LuaApi.TYPE_NUMBER;
    boolean hasPlace = isNumber && isInArray(table, LuaLayout.number(lua, -1));
    LuaApi.rawGet(lua, index);
    hasPlace |= LuaApi.type(lua, -1) != LuaApi.TYPE_NIL;
    LuaApi.setTop(lua, -2);
    if (!hasPlace) {
      state.requireRoom(hashGrowth(table) + (isNumber ? arrayGrowth(table) : 0));
    }
  }

  /** The array part doubles in place. */
  private static long arrayGrowth(long table) {
    return (long) LuaLayout.arraySize(table) * VALUE_BYTES;
  }

  /** The old hash part stays until the new one is filled. */
  private static long hashGrowth(long table) {
    return 2L * NODE_BYTES << Native.getByte(table + TABLE_HASH_SHIFT);
  }

  private static boolean hasFreeNode(long table) {
    long first = LuaLayout.hashPart(table);
    for (long end = Native.getLong(table + TABLE_FREE_END); end > first; end -= NODE_BYTES) {
      if (Native.getInt(end - NODE_BYTES + NODE_KEY + VALUE_TYPE) == LuaApi.TYPE_NIL) {
        return true;
      }
    }
    return false;
  }

  private static boolean isInArray(long table, double position) {
    return position >= 1 && position <= LuaLayout.arraySize(table) && position == (int) position;
  }
}
