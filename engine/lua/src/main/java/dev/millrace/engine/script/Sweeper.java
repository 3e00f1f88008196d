package dev.millrace.engine.script;

import static dev.millrace.engine.script.Structs.BLACK;
import static dev.millrace.engine.script.Structs.CLOSURE_IS_C;
import static dev.millrace.engine.script.Structs.CLOSURE_UPVALUES;
import static dev.millrace.engine.script.Structs.CLOSURE_UPVALUE_COUNT;
import static dev.millrace.engine.script.Structs.GLOBAL_BUCKETS;
import static dev.millrace.engine.script.Structs.GLOBAL_BUCKET_COUNT;
import static dev.millrace.engine.script.Structs.GLOBAL_ESTIMATE;
import static dev.millrace.engine.script.Structs.GLOBAL_PHASE;
import static dev.millrace.engine.script.Structs.GLOBAL_STRING_COUNT;
import static dev.millrace.engine.script.Structs.GLOBAL_SWEEP_LINK;
import static dev.millrace.engine.script.Structs.GLOBAL_SWEPT_BUCKETS;
import static dev.millrace.engine.script.Structs.GLOBAL_THRESHOLD;
import static dev.millrace.engine.script.Structs.GLOBAL_TOTAL;
import static dev.millrace.engine.script.Structs.GLOBAL_WHITE;
import static dev.millrace.engine.script.Structs.NODE_BYTES;
import static dev.millrace.engine.script.Structs.OBJECT_MARKS;
import static dev.millrace.engine.script.Structs.OBJECT_TYPE;
import static dev.millrace.engine.script.Structs.STRING_LENGTH;
import static dev.millrace.engine.script.Structs.TABLE_ARRAY;
import static dev.millrace.engine.script.Structs.TABLE_BYTES;
import static dev.millrace.engine.script.Structs.TABLE_HASH_SHIFT;
import static dev.millrace.engine.script.Structs.UPVALUE_BYTES;
import static dev.millrace.engine.script.Structs.VALUE_BYTES;
import static dev.millrace.engine.script.Structs.WHITES;

/**
 * Continues the sweep of Lua's collector in Java, where freeing a block is not a call from C. Lua
 * alone decides which objects are dead. Both sides advance the same cursors, so Lua sweeps whatever
 * this class does not: while a script calls no Java function, and at a coroutine, or at dead code
 * or userdata.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class Sweeper {
  // The phases of Lua's collector that follow the marking.
  private static final byte SWEEPING_STRINGS = 2;
  private static final byte SWEEPING_OBJECTS = 3;

  private static final int TYPE_COROUTINE = 8;
  private static final int TYPE_UPVALUE = 10;

  /**
   * The buckets of strings, or the other objects, that a step visits: tens of microseconds (L6).
   */
  private static final int STEP = 2048;

  private final LuaHeap heap;
  private final long global;

  Sweeper(LuaHeap heap, long lua) {
    this.heap = heap;
    this.global = LuaLayout.global(lua);
  }

  /** Sweeps a little, if the collector is in that phase. */
  void step() {
    byte phase = Native.getByte(global + GLOBAL_PHASE);
    // A stopped collector has the largest unsigned threshold.
    if ((phase == SWEEPING_STRINGS || phase == SWEEPING_OBJECTS)
        && Native.getLong(global + GLOBAL_THRESHOLD) >= 0) {
      sweep(phase);
    }
  }

  private void sweep(byte phase) {
    long before = Native.getLong(global + GLOBAL_TOTAL);
    if (phase == SWEEPING_STRINGS) {
      sweepStrings();
    } else {
      long link = Native.getLong(global + GLOBAL_SWEEP_LINK);
      Native.putLong(global + GLOBAL_SWEEP_LINK, sweepList(link, STEP));
    }
    long freed = before - Native.getLong(global + GLOBAL_TOTAL);
    Native.addLong(global + GLOBAL_ESTIMATE, -freed);
    // Lua's next step stays as many allocated bytes away as it was.
    long threshold = Native.getLong(global + GLOBAL_THRESHOLD);
    Native.putLong(
        global + GLOBAL_THRESHOLD,
        Long.compareUnsigned(threshold, freed) > 0 ? threshold - freed : 0);
  }

  private void sweepStrings() {
    long buckets = Native.getLong(global + GLOBAL_BUCKETS);
    int count = Native.getInt(global + GLOBAL_BUCKET_COUNT);
    int from = Native.getInt(global + GLOBAL_SWEPT_BUCKETS);
    int end = Math.min(count, from + STEP);
    for (int bucket = from; bucket < end; bucket++) {
      sweepList(buckets + (long) bucket * Long.BYTES, Integer.MAX_VALUE);
    }
    Native.putInt(global + GLOBAL_SWEPT_BUCKETS, end);
    if (end == count) {
      Native.putByte(global + GLOBAL_PHASE, SWEEPING_OBJECTS);
    }
  }

  /**
   * Frees the dead objects of a list, and makes the others white.
   *
   * @param first the address of the pointer to the first object
   * @return the address of the pointer to the first object that is not swept
   */
  private long sweepList(long first, int countMax) {
    // Besides the current white, this has the mark of the objects that are never collected.
    int liveMask = Native.getByte(global + GLOBAL_WHITE) ^ WHITES;
    int white = heap.white();
    long link = first;
    long object = Native.getLong(link);
    for (int count = 0; object != 0 && count < countMax; count++) {
      int type = Native.getByte(object + OBJECT_TYPE);
      int marks = Native.getByte(object + OBJECT_MARKS);
      long next = Native.getLong(object);
      if (type == TYPE_COROUTINE) {
        break;
      } else if (((marks ^ WHITES) & liveMask) != 0) {
        Native.putByte(object + OBJECT_MARKS, (byte) ((marks & ~(BLACK | WHITES)) | white));
        link = object;
      } else if (free(object, type)) {
        Native.putLong(link, next);
      } else {
        break;
      }
      object = next;
    }
    return link;
  }

  /** Returns false for a type that only Lua frees. */
  private boolean free(long object, int type) {
    long bytes;
    switch (type) {
      case LuaApi.TYPE_STRING -> {
        Native.putInt(
            global + GLOBAL_STRING_COUNT, Native.getInt(global + GLOBAL_STRING_COUNT) - 1);
        bytes = Structs.stringSize(Native.getLong(object + STRING_LENGTH));
      }
      case LuaApi.TYPE_TABLE -> {
        freeParts(object);
        bytes = TABLE_BYTES;
      }
      case LuaApi.TYPE_FUNCTION -> {
        long each = Native.getByte(object + CLOSURE_IS_C) != 0 ? VALUE_BYTES : Long.BYTES;
        bytes = CLOSURE_UPVALUES + each * (Native.getByte(object + CLOSURE_UPVALUE_COUNT) & 0xff);
      }
      // An upvalue that is still open is in the list of its coroutine instead.
      case TYPE_UPVALUE -> bytes = UPVALUE_BYTES;
      default -> {
        return false;
      }
    }
    heap.free(object, bytes);
    return true;
  }

  private void freeParts(long table) {
    heap.free(Native.getLong(table + TABLE_ARRAY), (long) LuaLayout.arraySize(table) * VALUE_BYTES);
    if (heap.hasHashPart(table)) {
      long bytes = (long) NODE_BYTES << Native.getByte(table + TABLE_HASH_SHIFT);
      heap.free(LuaLayout.hashPart(table), bytes);
    }
  }
}
