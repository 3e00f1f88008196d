package dev.millrace.engine.script;

import static dev.millrace.engine.script.Structs.CALL_LIMIT;
import static dev.millrace.engine.script.Structs.STATE_BASE;
import static dev.millrace.engine.script.Structs.STATE_CALL;
import static dev.millrace.engine.script.Structs.STATE_GLOBAL;
import static dev.millrace.engine.script.Structs.STATE_TOP;
import static dev.millrace.engine.script.Structs.STRING_BYTES;
import static dev.millrace.engine.script.Structs.STRING_LENGTH;
import static dev.millrace.engine.script.Structs.TABLE_ARRAY;
import static dev.millrace.engine.script.Structs.TABLE_ARRAY_SIZE;
import static dev.millrace.engine.script.Structs.TABLE_HASH_PART;
import static dev.millrace.engine.script.Structs.TABLE_METATABLE;
import static dev.millrace.engine.script.Structs.VALUE_BYTES;
import static dev.millrace.engine.script.Structs.VALUE_SHIFT;
import static dev.millrace.engine.script.Structs.VALUE_TYPE;

/**
 * Reads and writes Lua's {@link Structs} directly, for operations that take only a few loads and
 * stores. A call into C costs several times as much, and so does compiling it. Nothing here
 * allocates or informs Lua's garbage collector; {@link LuaHeap} does that.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class LuaLayout {
  /** {@code LUAI_MAXCSTACK}. */
  private static final int STACK_VALUES_MAX = 8000;

  private LuaLayout() {}

  /** The struct that all coroutines of a state share. */
  static long global(long state) {
    return Native.getLong(state + STATE_GLOBAL);
  }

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

  /** Pushes a nil, a boolean, a number, or the address of an object. */
  static void push(long state, int type, long bits) {
    long top = Native.getLong(state + STATE_TOP);
    Native.putLong(top, bits);
    Native.putInt(top + VALUE_TYPE, type);
    Native.putLong(state + STATE_TOP, top + VALUE_BYTES);
  }

  /** Moves the top value to an address. */
  static void popTo(long state, long address) {
    long top = Native.getLong(state + STATE_TOP) - VALUE_BYTES;
    Native.putLong(address, Native.getLong(top));
    Native.putInt(address + VALUE_TYPE, Native.getInt(top + VALUE_TYPE));
    Native.putLong(state + STATE_TOP, top);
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

  /** The address of the string or table at an index. */
  static long object(long state, int index) {
    return Native.getLong(value(state, index));
  }

  /** The address of the bytes at an index whose type is string. */
  static long stringBytes(long state, int index) {
    return object(state, index) + STRING_BYTES;
  }

  /** The length at an index whose type is string. */
  static long stringLength(long state, int index) {
    return Native.getLong(object(state, index) + STRING_LENGTH);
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

  /** The address of a value in a table's array part, whose first position is 1. */
  static long element(long table, int position) {
    return Native.getLong(table + TABLE_ARRAY) + (position - 1L << VALUE_SHIFT);
  }

  static boolean hasMetatable(long table) {
    return Native.getLong(table + TABLE_METATABLE) != 0;
  }

  /** Sets every element of a table's array part to nil. */
  static void clearArray(long table) {
    long array = Native.getLong(table + TABLE_ARRAY);
    setNil(array, array + ((long) arraySize(table) << VALUE_SHIFT));
  }

  static void setNil(long from, long end) {
    for (long value = from; value < end; value += VALUE_BYTES) {
      Native.putInt(value + VALUE_TYPE, LuaApi.TYPE_NIL);
    }
  }
}
