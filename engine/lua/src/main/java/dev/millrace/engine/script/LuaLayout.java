package dev.millrace.engine.script;

/**
 * Reads and writes Lua 5.1's structs directly, for operations that take only a few loads and
 * stores. A call into C costs several times as much, and so does compiling it. Nothing here
 * allocates or stores a reference, so Lua's garbage collector need not know.
 *
 * <pre>
 * byte offsets with 64-bit pointers
 * lua_State   16 top   24 base   40 current CallInfo
 * CallInfo    16 limit of its stack
 * TValue       0 value  8 type; 16 bytes in all
 * TString     16 length   24 bytes
 * Table       16 metatable   24 array   32 hash part   56 int size of the array
 * </pre>
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class LuaLayout {
  static final int VALUE_BYTES = 16;

  private static final int VALUE_SHIFT = 4;
  private static final int VALUE_TYPE = 8;
  private static final int STATE_TOP = 16;
  private static final int STATE_BASE = 24;
  private static final int STATE_CALL = 40;
  private static final int CALL_LIMIT = 16;
  private static final int STRING_LENGTH = 16;
  private static final int STRING_BYTES = 24;
  private static final int TABLE_METATABLE = 16;
  private static final int TABLE_ARRAY = 24;
  private static final int TABLE_HASH_PART = 32;
  private static final int TABLE_ARRAY_SIZE = 56;

  /** {@code LUAI_MAXCSTACK}. */
  private static final int STACK_VALUES_MAX = 8000;

  private LuaLayout() {}

  static int top(long state) {
    return (int)
        (Native.getLong(state + STATE_TOP) - Native.getLong(state + STATE_BASE) >> VALUE_SHIFT);
  }

  static void setTop(long state, int index) {
    long top = Native.getLong(state + STATE_TOP);
    long from = index < 0 ? top + VALUE_BYTES : Native.getLong(state + STATE_BASE);
    long newTop = from + ((long) index << VALUE_SHIFT);
    setNil(top, newTop);
    Native.putLong(state + STATE_TOP, newTop);
  }

  /** Whether this many values can be pushed without growing the stack. */
  static boolean hasRoom(long state, int values) {
    long limit = Native.getLong(Native.getLong(state + STATE_CALL) + CALL_LIMIT);
    return values <= STACK_VALUES_MAX - top(state)
        && values <= limit - Native.getLong(state + STATE_TOP) >> VALUE_SHIFT;
  }

  /** Pushes a nil, a boolean or a number. */
  static void push(long state, int type, long bits) {
    long top = Native.getLong(state + STATE_TOP);
    Native.putLong(top, bits);
    Native.putInt(top + VALUE_TYPE, type);
    Native.putLong(state + STATE_TOP, top + VALUE_BYTES);
  }

  /** The type at an index of the stack, which must not be a pseudo-index. */
  static int type(long state, int index) {
    long value = value(state, index);
    return value < Native.getLong(state + STATE_TOP)
        ? Native.getInt(value + VALUE_TYPE)
        : LuaApi.TYPE_NONE;
  }

  /** The number at an index whose type is number. */
  static double number(long state, int index) {
    return Double.longBitsToDouble(Native.getLong(value(state, index)));
  }

  /** The address of the bytes at an index whose type is string. */
  static long stringBytes(long state, int index) {
    return Native.getLong(value(state, index)) + STRING_BYTES;
  }

  /** The length at an index whose type is string. */
  static long stringLength(long state, int index) {
    return Native.getLong(Native.getLong(value(state, index)) + STRING_LENGTH);
  }

  private static long value(long state, int index) {
    assert index != 0 && index > LuaApi.REGISTRY : index;
    return index > 0
        ? Native.getLong(state + STATE_BASE) + (index - 1L << VALUE_SHIFT)
        : Native.getLong(state + STATE_TOP) + ((long) index << VALUE_SHIFT);
  }

  /** The address of a table's hash part. All tables without one share a placeholder. */
  static long hashPart(long table) {
    return Native.getLong(table + TABLE_HASH_PART);
  }

  static int arraySize(long table) {
    return Native.getInt(table + TABLE_ARRAY_SIZE);
  }

  static boolean hasMetatable(long table) {
    return Native.getLong(table + TABLE_METATABLE) != 0;
  }

  /** Sets every element of a table's array part to nil. */
  static void clearArray(long table) {
    long array = Native.getLong(table + TABLE_ARRAY);
    setNil(array, array + ((long) arraySize(table) << VALUE_SHIFT));
  }

  private static void setNil(long from, long end) {
    for (long value = from; value < end; value += VALUE_BYTES) {
      Native.putInt(value + VALUE_TYPE, LuaApi.TYPE_NIL);
    }
  }
}
