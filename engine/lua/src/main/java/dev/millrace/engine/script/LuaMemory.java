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
 * The allocator of one Lua state: the system allocator with accounting and a limit (L7). A script
 * that exceeds the limit gets "not enough memory" from Lua.
 *
 * <p>The limit is off while Lua calls into Java, because the error would longjmp across Java
 * frames. The Java code must bound its own allocations.
 *
 * <p>Each coroutine stack gets a trailing margin. Lua 5.1 reserves too little stack when a function
 * with many parameters and {@code ...} is called with few arguments, and the overflow lands in the
 * margin. Stacks are recognized by their fixed initial size.
 *
 * <p>Owned by: the thread that runs the state.
 */
final class LuaMemory {
  private static final FunctionDescriptor TYPE =
      FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);

  private static final int VALUE_BYTES = 16;

  /** 45 values: {@code BASIC_STACK_SIZE} and {@code EXTRA_STACK} of Lua 5.1. */
  private static final int FIRST_STACK_BYTES = 45 * VALUE_BYTES;

  /** Twice the maximum number of function parameters. */
  static final int STACK_MARGIN_BYTES = 2 * 200 * VALUE_BYTES;

  /** The first and usually only stack, kept outside the set to avoid boxing. */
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

  /** The bytes that remain below the limit. */
  long room() {
    return bytesMax - usedBytes;
  }

  /** Turns the limit off or on, and returns the previous setting. */
  boolean unbounded(boolean value) {
    boolean before = unbounded;
    unbounded = value;
    return before;
  }

  /** {@code lua_Alloc}: resizes a block, frees it (new size 0) or allocates one (null block). */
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
      // No exception may escape an upcall, and the C calls throw none.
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
