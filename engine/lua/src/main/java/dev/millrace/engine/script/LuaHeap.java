package dev.millrace.engine.script;

import static dev.millrace.engine.script.Structs.BLACK;
import static dev.millrace.engine.script.Structs.GLOBAL_ALLOCATOR_DATA;
import static dev.millrace.engine.script.Structs.GLOBAL_BUCKETS;
import static dev.millrace.engine.script.Structs.GLOBAL_BUCKET_COUNT;
import static dev.millrace.engine.script.Structs.GLOBAL_OBJECTS;
import static dev.millrace.engine.script.Structs.GLOBAL_STRING_COUNT;
import static dev.millrace.engine.script.Structs.GLOBAL_THRESHOLD;
import static dev.millrace.engine.script.Structs.GLOBAL_TOTAL;
import static dev.millrace.engine.script.Structs.GLOBAL_WHITE;
import static dev.millrace.engine.script.Structs.NODE_BYTES;
import static dev.millrace.engine.script.Structs.NODE_KEY;
import static dev.millrace.engine.script.Structs.NODE_NEXT;
import static dev.millrace.engine.script.Structs.OBJECT_MARKS;
import static dev.millrace.engine.script.Structs.OBJECT_TYPE;
import static dev.millrace.engine.script.Structs.STRING_BYTES;
import static dev.millrace.engine.script.Structs.STRING_HASH;
import static dev.millrace.engine.script.Structs.STRING_KEYWORD;
import static dev.millrace.engine.script.Structs.STRING_LENGTH;
import static dev.millrace.engine.script.Structs.TABLE_ABSENT_METAMETHODS;
import static dev.millrace.engine.script.Structs.TABLE_ARRAY;
import static dev.millrace.engine.script.Structs.TABLE_ARRAY_SIZE;
import static dev.millrace.engine.script.Structs.TABLE_BYTES;
import static dev.millrace.engine.script.Structs.TABLE_FREE_END;
import static dev.millrace.engine.script.Structs.TABLE_HASH_PART;
import static dev.millrace.engine.script.Structs.TABLE_HASH_SHIFT;
import static dev.millrace.engine.script.Structs.TABLE_METATABLE;
import static dev.millrace.engine.script.Structs.VALUE_BYTES;
import static dev.millrace.engine.script.Structs.VALUE_TYPE;
import static dev.millrace.engine.script.Structs.WHITES;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates the strings and tables of one Lua state in Java, exactly as Lua would. Lua's own
 * functions take a call into C, and a call back into Java for each block that they allocate.
 *
 * <p>Only the common cases are here. A method that returns false has changed nothing, and {@link
 * LuaApi} then calls Lua. So Lua still runs its collector when that is due, resizes its table of
 * strings, and handles tables that the collector has already marked.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class LuaHeap {
  /** Beyond these sizes, the calls cost little compared with the work. */
  private static final int STRING_LENGTH_MAX = 1 << 12;

  private static final int ARRAY_SIZE_MAX = 1 << 16;

  /** Up to this length, Lua hashes every byte also without {@link StringHashPatch}. */
  private static final int UNPATCHED_LENGTH_MAX = 31;

  /** The heaps of all open states. Each state has its index as the allocator's user data. */
  private static volatile @Nullable LuaHeap[] heaps = new LuaHeap[0];

  private final LuaMemory memory;
  private final long global;
  private final long noHashPart;
  private final int stringLengthMax;

  private LuaHeap(LuaMemory memory, long lua) {
    this.memory = memory;
    this.global = LuaLayout.global(lua);
    LuaApi.createTableInC(lua, 0, 0);
    this.noHashPart = LuaLayout.hashPart(LuaLayout.object(lua, -1));
    // The bytes of any struct serve to test whether Lua's hash function is the one here.
    LuaApi.pushLStringInC(lua, lua, UNPATCHED_LENGTH_MAX + 1);
    long sample = LuaLayout.object(lua, -1);
    boolean isPatched =
        Native.getInt(sample + STRING_HASH)
            == hash(sample + STRING_BYTES, UNPATCHED_LENGTH_MAX + 1);
    this.stringLengthMax = isPatched ? STRING_LENGTH_MAX : UNPATCHED_LENGTH_MAX;
    LuaApi.setTop(lua, -3);
  }

  /** Attaches a heap to a new state, until {@link #close}. */
  static synchronized LuaHeap open(LuaMemory memory, long lua) {
    LuaHeap heap = new LuaHeap(memory, lua);
    int free = Arrays.asList(heaps).indexOf(null);
    int index = free < 0 ? heaps.length : free;
    Native.putLong(heap.global + GLOBAL_ALLOCATOR_DATA, index);
    register(index, heap);
    return heap;
  }

  private static synchronized void register(int index, @Nullable LuaHeap heap) {
    @Nullable LuaHeap[] changed = Arrays.copyOf(heaps, Math.max(heaps.length, index + 1));
    changed[index] = heap;
    heaps = changed;
  }

  /** The heap of a coroutine's state. */
  static LuaHeap of(long lua) {
    return Objects.requireNonNull(heaps[indexOf(LuaLayout.global(lua))]);
  }

  private static int indexOf(long global) {
    return (int) Native.getLong(global + GLOBAL_ALLOCATOR_DATA);
  }

  /** Detaches the heap. Call it before the state is closed. */
  void close() {
    register(indexOf(global), null);
  }

  /** {@code lua_pushlstring}. */
  boolean pushString(long lua, long address, long bytes) {
    int buckets = Native.getInt(global + GLOBAL_BUCKET_COUNT);
    int strings = Native.getInt(global + GLOBAL_STRING_COUNT);
    if (bytes > stringLengthMax || strings >= buckets || isCollectionDue()) {
      return false;
    }
    int length = (int) bytes;
    int hash = hash(address, length);
    long bucket =
        Native.getLong(global + GLOBAL_BUCKETS) + (long) (hash & (buckets - 1)) * Long.BYTES;
    long string = Native.getLong(bucket);
    while (string != 0 && !matches(string, hash, address, length)) {
      string = Native.getLong(string);
    }
    if (string == 0) {
      string = newObject(LuaApi.TYPE_STRING, Structs.stringSize(length), bucket);
      Native.putByte(string + STRING_KEYWORD, (byte) 0);
      Native.putInt(string + STRING_HASH, hash);
      Native.putLong(string + STRING_LENGTH, length);
      Native.copy(address, string + STRING_BYTES, length);
      Native.putByte(string + STRING_BYTES + length, (byte) 0);
      Native.putInt(global + GLOBAL_STRING_COUNT, strings + 1);
    } else {
      revive(string);
    }
    LuaLayout.push(lua, LuaApi.TYPE_STRING, string);
    return true;
  }

  private static int hash(long address, int length) {
    int hash = length;
    for (int i = length - 1; i >= 0; i--) {
      hash ^= (hash << 5) + (hash >>> 2) + (Native.getByte(address + i) & 0xff);
    }
    return hash;
  }

  private static boolean matches(long string, int hash, long address, int length) {
    return Native.getInt(string + STRING_HASH) == hash
        && Native.getLong(string + STRING_LENGTH) == length
        && Native.equal(string + STRING_BYTES, address, length);
  }

  /** Saves a string that the collector has found dead but has not freed yet. */
  private void revive(long string) {
    int marks = Native.getByte(string + OBJECT_MARKS);
    if ((marks & (white() ^ WHITES)) != 0) {
      Native.putByte(string + OBJECT_MARKS, (byte) (marks ^ WHITES));
    }
  }

  /** {@code lua_createtable}. */
  boolean pushTable(long lua, int arraySize, int hashSize) {
    if (arraySize > ARRAY_SIZE_MAX || hashSize > 1 || isCollectionDue()) {
      return false;
    }
    long table = newObject(LuaApi.TYPE_TABLE, TABLE_BYTES, global + GLOBAL_OBJECTS);
    Native.putByte(table + TABLE_ABSENT_METAMETHODS, (byte) ~0);
    Native.putByte(table + TABLE_HASH_SHIFT, (byte) 0);
    Native.putLong(table + TABLE_METATABLE, 0);
    Native.putLong(table + TABLE_ARRAY, 0);
    Native.putInt(table + TABLE_ARRAY_SIZE, 0);
    Native.putLong(table + TABLE_HASH_PART, noHashPart);
    Native.putLong(table + TABLE_FREE_END, noHashPart);
    if (arraySize > 0) {
      growArray(table, arraySize);
    }
    if (hashSize == 1) {
      long node = resize(0, 0, NODE_BYTES);
      Native.putInt(node + VALUE_TYPE, LuaApi.TYPE_NIL);
      Native.putInt(node + NODE_KEY + VALUE_TYPE, LuaApi.TYPE_NIL);
      Native.putLong(node + NODE_NEXT, 0);
      Native.putLong(table + TABLE_HASH_PART, node);
      Native.putLong(table + TABLE_FREE_END, node + NODE_BYTES);
    }
    LuaLayout.push(lua, LuaApi.TYPE_TABLE, table);
    return true;
  }

  /** {@code lua_rawseti}. */
  boolean setElement(long lua, int index, int position) {
    if (index <= LuaApi.REGISTRY || position < 1) {
      return false;
    }
    long table = LuaLayout.object(lua, index);
    // The collector must learn of a new reference in a table that it has traversed.
    if ((Native.getByte(table + OBJECT_MARKS) & BLACK) != 0) {
      return false;
    }
    int size = LuaLayout.arraySize(table);
    if (position > size) {
      if (position != size + 1 || size >= ARRAY_SIZE_MAX || !isFullArray(table)) {
        return false;
      }
      growArray(table, Integer.highestOneBit(2 * position - 1));
    }
    LuaLayout.popTo(lua, LuaLayout.element(table, position));
    return true;
  }

  /** Whether Lua would append to this table by growing its array to the next power of two. */
  private boolean isFullArray(long table) {
    if (hasHashPart(table)) {
      return false;
    }
    for (int position = LuaLayout.arraySize(table); position > 0; position--) {
      if (Native.getInt(LuaLayout.element(table, position) + VALUE_TYPE) == LuaApi.TYPE_NIL) {
        return false;
      }
    }
    return true;
  }

  private void growArray(long table, int size) {
    long oldBytes = (long) LuaLayout.arraySize(table) * VALUE_BYTES;
    long bytes = (long) size * VALUE_BYTES;
    long array = resize(Native.getLong(table + TABLE_ARRAY), oldBytes, bytes);
    LuaLayout.setNil(array + oldBytes, array + bytes);
    Native.putLong(table + TABLE_ARRAY, array);
    Native.putInt(table + TABLE_ARRAY_SIZE, size);
  }

  boolean hasHashPart(long table) {
    return LuaLayout.hashPart(table) != noHashPart;
  }

  /** The color of new objects, and of live ones that have been swept. */
  int white() {
    return Native.getByte(global + GLOBAL_WHITE) & WHITES;
  }

  private boolean isCollectionDue() {
    long threshold = Native.getLong(global + GLOBAL_THRESHOLD);
    return Long.compareUnsigned(Native.getLong(global + GLOBAL_TOTAL), threshold) >= 0;
  }

  /** Allocates an object, and puts it first in one of the collector's lists. */
  private long newObject(int type, long bytes, long list) {
    long object = resize(0, 0, bytes);
    Native.putLong(object, Native.getLong(list));
    Native.putByte(object + OBJECT_TYPE, (byte) type);
    Native.putByte(object + OBJECT_MARKS, (byte) white());
    Native.putLong(list, object);
    return object;
  }

  private long resize(long block, long oldBytes, long bytes) {
    long moved = memory.resize(block, oldBytes, bytes);
    if (moved == 0) {
      throw LuaError.NO_MEMORY;
    }
    Native.addLong(global + GLOBAL_TOTAL, bytes - oldBytes);
    return moved;
  }

  /** Frees a block, which may be null if its size is 0. */
  void free(long block, long bytes) {
    memory.free(block, bytes);
    Native.addLong(global + GLOBAL_TOTAL, -bytes);
  }
}
