package dev.millrace.engine.script;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.HashSet;
import java.util.Set;

/**
 * The allocator of one Lua state: the system's, with the bytes counted and bounded (L7). A script
 * that wants more gets "not enough memory" from Lua.
 *
 * <p>While Java runs on behalf of Lua the bound does not hold, for the error would have to jump
 * over Java frames: what is taken then is bounded by who takes it.
 *
 * <p>Behind each coroutine's stack it leaves a margin. Lua 5.1 asks for too little stack when a
 * function with many parameters and {@code ...} is called with few arguments: what it then writes
 * behind the end lands in the margin. Every stack begins with the same size, by which it is known.
 *
 * <p>Owned by: the thread that runs the state.
 */
final class LuaMemory {
  private static final FunctionDescriptor TYPE =
      FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);

  private static final int VALUE_BYTES = 16;

  /** 45 values: {@code BASIC_STACK_SIZE} and {@code EXTRA_STACK} of Lua 5.1. */
  private static final int FIRST_STACK_BYTES = 45 * VALUE_BYTES;

  /** Twice as much as a function can have parameters. */
  static final int STACK_MARGIN_BYTES = 2 * 200 * VALUE_BYTES;

  /** One of the stacks, as a rule the only one, so that nothing is boxed to ask for it. */
  private long oneStack;

  private final Set<Long> otherStacks = new HashSet<>();
  private final Blocks blocks = new Blocks();
  private final long bytesMax;
  private long usedBytes;
  private boolean unbounded = true;

  LuaMemory(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** The address of this allocator as Lua calls it. */
  long address(Arena arena) {
    try {
      MethodHandle target =
          MethodHandles.lookup()
              .findVirtual(
                  LuaMemory.class,
                  "allocate",
                  MethodType.methodType(
                      long.class, long.class, long.class, long.class, long.class));
      return LuaLibrary.upcall(target.bindTo(this), TYPE, arena);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  long usedBytes() {
    return usedBytes;
  }

  /** Called after the state is closed. */
  void close() {
    blocks.release();
  }

  /** Bytes that may still be taken. */
  long room() {
    return bytesMax - usedBytes;
  }

  /** Sets whether the bound is off; the former value is returned. */
  boolean unbounded(boolean value) {
    boolean before = unbounded;
    unbounded = value;
    return before;
  }

  /** {@code lua_Alloc}: resizes, frees (to 0 bytes) or allocates (from none) a block. */
  @SuppressWarnings("unused") // called from C
  long allocate(long data, long block, long oldBytes, long newBytes) {
    try {
      boolean stack = block == 0 ? newBytes == FIRST_STACK_BYTES : isStack(block, oldBytes);
      long margin = stack ? STACK_MARGIN_BYTES : 0;
      long taken = block == 0 ? 0 : oldBytes + margin;
      if (newBytes == 0) {
        if (block != 0) {
          usedBytes -= taken;
          blocks.free(block, taken);
          if (stack) {
            forget(block);
          }
        }
        return 0;
      }
      long grown = newBytes + margin - taken;
      if (grown > 0 && !unbounded && usedBytes + grown > bytesMax) {
        return 0;
      }
      long moved = blocks.resize(block, newBytes + margin);
      if (moved != 0) {
        usedBytes += grown;
        if (stack && moved != block) {
          forget(block);
          remember(moved);
        }
      }
      return moved;
    } catch (Throwable impossible) {
      // Nothing may leave an upcall; C raises nothing.
      return 0;
    }
  }

  private boolean isStack(long block, long bytes) {
    return bytes % VALUE_BYTES == 0
        && bytes >= FIRST_STACK_BYTES / 2
        && (block == oneStack || (!otherStacks.isEmpty() && otherStacks.contains(block)));
  }

  private void remember(long stack) {
    if (oneStack == 0) {
      oneStack = stack;
    } else {
      otherStacks.add(stack);
    }
  }

  private void forget(long stack) {
    if (stack == oneStack) {
      oneStack = 0;
    } else if (stack != 0) {
      otherStacks.remove(stack);
    }
  }
}
