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
    if (cannotGrow(state, LuaLayout.object(lua, index)) && !hasKey(lua, index)) {
      throw LuaError.NO_MEMORY;
    }
    LuaApi.rawSet(lua, index);
  }

  /** As {@link LuaApi#rawSetAt}. */
  static void setAt(LuaState state, long lua, int index, int position) {
    long table = LuaLayout.object(lua, index);
    if (!isInArray(table, position) && cannotGrow(state, table)) {
      throw LuaError.NO_MEMORY;
    }
    LuaApi.rawSetAt(lua, index, position);
  }

  /** Whether a new key outside the array part would make the table grow beyond the limit. */
  private static boolean cannotGrow(LuaState state, long table) {
    // The array part grows in place, while the old hash part stays until the new one is filled.
    long arrayBytes = (long) LuaLayout.arraySize(table) * VALUE_BYTES;
    long hashBytes = (long) NODE_BYTES << Native.getByte(table + TABLE_HASH_SHIFT);
    return !state.hasRoom(arrayBytes + 2 * hashBytes) && !hasFreeNode(table);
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

  /** Whether the table has a place for the key that is second on the stack. */
  private static boolean hasKey(long lua, int index) {
    if (LuaApi.type(lua, -2) == LuaApi.TYPE_NUMBER
        && isInArray(LuaLayout.object(lua, index), LuaLayout.number(lua, -2))) {
      return true;
    }
    LuaApi.pushValue(lua, -2);
    LuaApi.rawGet(lua, index < 0 ? index - 1 : index);
    boolean found = LuaApi.type(lua, -1) != LuaApi.TYPE_NIL;
    LuaApi.setTop(lua, -2);
    return found;
  }

  private static boolean isInArray(long table, double position) {
    return position >= 1 && position <= LuaLayout.arraySize(table) && position == (int) position;
  }
}
