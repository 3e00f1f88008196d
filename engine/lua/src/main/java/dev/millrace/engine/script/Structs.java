package dev.millrace.engine.script;

/**
 * The structs of Lua 5.1 with 64-bit pointers: the byte offset of each field that Java uses, and
 * the size of each object. A field has 8 bytes unless its comment names another type.
 */
final class Structs {
  // TValue
  static final int VALUE_TYPE = 8; // int
  static final int VALUE_SHIFT = 4;
  static final int VALUE_BYTES = 1 << VALUE_SHIFT;

  // lua_State and CallInfo
  static final int STATE_TOP = 16;
  static final int STATE_BASE = 24;
  static final int STATE_GLOBAL = 32;
  static final int STATE_CALL = 40;
  static final int CALL_LIMIT = 16;

  // global_State
  static final int GLOBAL_BUCKETS = 0;
  static final int GLOBAL_STRING_COUNT = 8; // int
  static final int GLOBAL_BUCKET_COUNT = 12; // int
  static final int GLOBAL_ALLOCATOR_DATA = 24;
  static final int GLOBAL_WHITE = 32; // byte
  static final int GLOBAL_PHASE = 33; // byte
  static final int GLOBAL_SWEPT_BUCKETS = 36; // int
  static final int GLOBAL_OBJECTS = 40;
  static final int GLOBAL_SWEEP_LINK = 48;
  static final int GLOBAL_THRESHOLD = 112; // unsigned
  static final int GLOBAL_TOTAL = 120;
  static final int GLOBAL_ESTIMATE = 128;

  // Every object begins with the address of the next in its list.
  static final int OBJECT_TYPE = 8; // byte
  static final int OBJECT_MARKS = 9; // byte

  // The colors among an object's marks. The two whites swap roles in each collection.
  static final int WHITES = 0b11;
  static final int BLACK = 0b100;

  // TString
  static final int STRING_KEYWORD = 10; // byte
  static final int STRING_HASH = 12; // int
  static final int STRING_LENGTH = 16;
  static final int STRING_BYTES = 24;

  // Table, and a Node of its hash part
  static final int TABLE_ABSENT_METAMETHODS = 10; // byte
  static final int TABLE_HASH_SHIFT = 11; // byte
  static final int TABLE_METATABLE = 16;
  static final int TABLE_ARRAY = 24;
  static final int TABLE_HASH_PART = 32;
  static final int TABLE_FREE_END = 40;
  static final int TABLE_ARRAY_SIZE = 56; // int
  static final int TABLE_BYTES = 64;
  static final int NODE_KEY = 16;
  static final int NODE_NEXT = 32;
  static final int NODE_BYTES = 40;

  // Closure and UpVal
  static final int CLOSURE_IS_C = 10; // byte
  static final int CLOSURE_UPVALUE_COUNT = 11; // unsigned byte
  static final int CLOSURE_UPVALUES = 40;
  static final int UPVALUE_BYTES = 40;

  private Structs() {}

  /** The size of a string object, whose bytes end with a zero. */
  static long stringSize(long length) {
    return STRING_BYTES + length + 1;
  }
}
