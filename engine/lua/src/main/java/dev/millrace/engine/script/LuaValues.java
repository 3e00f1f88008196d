package dev.millrace.engine.script;

import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.MemoryRefusedError;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Java helpers for values on a Lua stack: string conversion, argument checks and source positions.
 * Strings use one char per byte (ISO-8859-1). Error messages match Lua's auxiliary library.
 *
 * <p>The byte offsets in Lua 5.1's {@code lua_Debug} with 64-bit pointers are: name 8, namewhat 16,
 * what 24, source 32, currentline 40, short_src 56 (60 bytes long). The struct has 120 bytes.
 */
public final class LuaValues {
  private static final Arena CONSTANTS = Arena.global();
  private static final long NAME = Native.cString(CONSTANTS, "n");
  private static final long POSITION = Native.cString(CONSTANTS, "Sl");
  private static final long ALL = Native.cString(CONSTANTS, "nSl");
  private static final int ACTIVATION_BYTES = 128;
  private static final int STAGING_BYTES = 4096;

  /**
   * An off-heap buffer for passing strings to Lua. Reusing it is safe: the sandbox has no
   * finalizers, so no script can run while Lua copies a string.
   */
  private static final ThreadLocal<MemorySegment> STAGING =
      ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(STAGING_BYTES));

  private static final String[] TYPE_NAMES = {
    "nil", "boolean", "userdata", "number", "string", "table", "function", "userdata", "thread"
  };

  private LuaValues() {}

  /** Pushes a string. */
  public static void push(long lua, String text) {
    push(lua, text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Pushes a string. */
  public static void push(long lua, byte[] bytes) {
    int length = bytes.length;
    if (length <= STAGING_BYTES) {
      push(lua, bytes, length, STAGING.get());
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      push(lua, bytes, length, arena.allocate(length));
    }
  }

  private static void push(long lua, byte[] bytes, int length, MemorySegment staging) {
    MemorySegment.copy(bytes, 0, staging, ValueLayout.JAVA_BYTE, 0, length);
    LuaApi.pushLString(lua, staging.address(), length);
  }

  /** Pops a value and stores it in a field of the table at the absolute stack {@code index}. */
  public static void setField(long lua, int index, String name) {
    push(lua, name);
    LuaApi.insert(lua, -2);
    LuaApi.rawSet(lua, index);
  }

  /** Pushes the field of the table at {@code index} (absolute), without metamethods. */
  public static int field(long lua, int index, String name) {
    push(lua, name);
    LuaApi.rawGet(lua, index);
    return LuaApi.type(lua, -1);
  }

  /** Pushes a table whose field {@code err} holds the text. */
  public static void pushError(long lua, String text, boolean counted) {
    LuaApi.createTable(lua, 0, 1);
    int table = LuaApi.top(lua);
    push(lua, text);
    setField(lua, table, "err");
    if (counted) {
      LuaApi.pushBoolean(lua, 1);
      setField(lua, table, "ignore_error_stats_update");
    }
  }

  /**
   * Copies the bytes of a string or number; a number is converted in place.
   *
   * @throws MemoryRefusedError if copies of it could exhaust the heap
   */
  public static byte[] bytes(long lua, int index) {
    long address = LuaApi.toText(lua, index);
    if (address == 0) {
      return new byte[0];
    }
    long length = LuaApi.objectLength(lua, index);
    requireHeap(length);
    return Native.bytes(address, (int) length);
  }

  /** A zero-copy view of a string or number of any length, valid while it is on the stack. */
  public static ByteBuffer view(long lua, int index) {
    long address = LuaApi.toText(lua, index);
    return address == 0
        ? ByteBuffer.allocate(0)
        : Native.view(address, LuaApi.objectLength(lua, index));
  }

  /** Returns at most the first {@code charsMax} bytes of a string or number, as text. */
  public static String prefix(long lua, int index, int charsMax) {
    ByteBuffer all = view(lua, index);
    byte[] first = new byte[Math.min(charsMax, all.remaining())];
    all.get(first);
    return new String(first, StandardCharsets.ISO_8859_1);
  }

  /** Rejects an allocation that could exhaust the heap and crash the server. */
  static void requireHeap(long bytes) {
    HeapShare.require(bytes, "a script's text");
  }

  /** A string or number as text. */
  public static String text(long lua, int index) {
    return new String(bytes(lua, index), StandardCharsets.ISO_8859_1);
  }

  /** A string or number as C reads it: up to its first zero byte. */
  public static String textUntilNul(long lua, int index) {
    return untilNul(text(lua, index));
  }

  static String untilNul(String text) {
    int end = text.indexOf(0);
    return end < 0 ? text : text.substring(0, end);
  }

  /** Any value as text, roughly as {@code tostring} gives it. */
  static String describe(long lua, int index) {
    int type = LuaApi.type(lua, index);
    return switch (type) {
      case LuaApi.TYPE_STRING, LuaApi.TYPE_NUMBER -> text(lua, index);
      case LuaApi.TYPE_BOOLEAN -> Boolean.toString(LuaApi.toBoolean(lua, index));
      case LuaApi.TYPE_NIL, LuaApi.TYPE_NONE -> "nil";
      default -> typeName(type) + ": 0x" + Long.toHexString(LuaApi.toPointer(lua, index));
    };
  }

  /** The name of a type. */
  public static String typeName(int type) {
    return type == LuaApi.TYPE_NONE ? "no value" : TYPE_NAMES[type];
  }

  /** Whether the value is a string or a number, which converts to a string. */
  public static boolean isText(long lua, int index) {
    int type = LuaApi.type(lua, index);
    return type == LuaApi.TYPE_STRING || type == LuaApi.TYPE_NUMBER;
  }

  /** An argument as a number; numeric strings are accepted. */
  public static double checkNumber(long lua, int index) {
    if (!LuaApi.isNumber(lua, index)) {
      throw wrongType(lua, index, "number");
    }
    return LuaApi.toNumber(lua, index);
  }

  /** Returns a numeric argument, converted to a 32-bit integer as C would. */
  static int checkInt(long lua, int index) {
    return (int) toLong(checkNumber(lua, index));
  }

  /**
   * Converts a double to a long as a C cast does on most CPUs: an out-of-range value becomes {@code
   * Long.MIN_VALUE}.
   */
  public static long toLong(double value) {
    return value >= -0x1p63 && value < 0x1p63 ? (long) value : Long.MIN_VALUE;
  }

  static LuaError wrongType(long lua, int index, String expected) {
    return LuaError.argument(
        index, expected + " expected, got " + typeName(LuaApi.type(lua, index)));
  }

  /** The source position of a stack level as a message prefix: {@code user_script:1: }. */
  static String position(long lua, int level) {
    try (Arena arena = Arena.ofConfined()) {
      long activation = Native.allocate(arena, ACTIVATION_BYTES);
      if (LuaApi.getStack(lua, level, activation)) {
        LuaApi.getInfo(lua, POSITION, activation);
        int line = Native.getInt(activation + 40);
        if (line > 0) {
          return Native.text(activation + 56) + ":" + line + ": ";
        }
      }
      return "";
    }
  }

  /** Formats a bad-argument message for the running function. */
  static String badArgument(long lua, int argument, String why) {
    try (Arena arena = Arena.ofConfined()) {
      long activation = Native.allocate(arena, ACTIVATION_BYTES);
      String position = position(lua, 1);
      if (!LuaApi.getStack(lua, 0, activation)) {
        return position + "bad argument #" + argument + " (" + why + ")";
      }
      LuaApi.getInfo(lua, NAME, activation);
      long nameAddress = Native.getLong(activation + 8);
      String name = nameAddress == 0 ? "?" : Native.text(nameAddress);
      int shown = argument;
      if (Native.text(Native.getLong(activation + 16)).equals("method")) {
        shown--;
        if (shown == 0) {
          return position + "calling '" + name + "' on bad self (" + why + ")";
        }
      }
      return position + "bad argument #" + shown + " to '" + name + "' (" + why + ")";
    }
  }

  /**
   * Adds the source and line to the error table at {@code index}. The position is that of the
   * failing function, or of its caller if the failing function is written in C.
   */
  static void addPosition(long lua, int index) {
    try (Arena arena = Arena.ofConfined()) {
      long activation = Native.allocate(arena, ACTIVATION_BYTES);
      if (!LuaApi.getStack(lua, 1, activation)) {
        return;
      }
      LuaApi.getInfo(lua, ALL, activation);
      if (Native.text(Native.getLong(activation + 24)).equals("C")) {
        if (!LuaApi.getStack(lua, 2, activation)) {
          return;
        }
        LuaApi.getInfo(lua, ALL, activation);
      }
      push(lua, Native.text(Native.getLong(activation + 32)));
      setField(lua, index, "source");
      LuaApi.pushNumber(lua, Native.getInt(activation + 40));
      setField(lua, index, "line");
    }
  }
}
