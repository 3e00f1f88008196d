package dev.millrace.engine.script;

import static dev.millrace.engine.script.Structs.VALUE_BYTES;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.HashSet;
import java.util.Set;

/**
 * The allocator of one Lua state: the system allocator with accounting and a memory limit (law L7).
 * A script that exceeds the limit gets "not enough memory" from Lua.
 *
 * <p>The limit is off while Lua calls into Java, because the error would longjmp across Java
 * frames. The Java code must limit its own allocations.
 *
 * <p>The allocator also works around a buffer overflow in Lua 5.1. Lua reserves too little stack
 * when a vararg function with many parameters gets few arguments. So the allocator adds padding to
 * each coroutine stack. It recognizes a stack by its fixed initial size.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class LuaMemory {
  private static final FunctionDescriptor TYPE =
      FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);

  /** The initial size of a Lua 5.1 stack: {@code BASIC_STACK_SIZE + EXTRA_STACK} = 45 values. */
  private static final int INITIAL_STACK_BYTES = 45 * VALUE_BYTES;

  /**
   * Padding after each Lua stack to absorb overflows: room for twice Lua's limit of 200 parameters.
   */
  static final int STACK_MARGIN_BYTES = 2 * 200 * VALUE_BYTES;

  /**
   * The address of the first, usually only, Lua stack. It is not in {@link #otherStacks}, to avoid
   * boxing.
   */
  private long firstStack;

  private final Set<Long> otherStacks = new HashSet<>();
  private final Blocks blocks = new Blocks();
  private final long bytesMax;
  private long usedBytes;
  private boolean unbounded = true;

  LuaMemory(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Returns a C function pointer through which Lua calls this allocator. */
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

  /** Frees the cached blocks. Called after the Lua state is closed. */
  void close() {
    blocks.release();
  }

  /** The number of bytes left before the memory limit is reached. */
  long room() {
    return bytesMax - usedBytes;
  }

  /** Raises Lua's memory error unless this many bytes fit within the limit. */
  void requireRoom(long bytes) {
    if (bytes >= room()) {
      throw LuaError.NO_MEMORY;
    }
  }

  /** Disables (true) or enables (false) the memory limit, and returns the previous setting. */
  boolean unbounded(boolean value) {
    boolean before = unbounded;
    unbounded = value;
    return before;
  }

  /** {@code lua_Alloc}: resizes a block, frees it (new size 0) or allocates one (null block). */
  @SuppressWarnings("unused") // called through a method handle
  private long allocate(long data, long block, long oldBytes, long newBytes) {
    try {
      if (newBytes != 0) {
        return resize(block, oldBytes, newBytes);
      }
      free(block, oldBytes);
      return 0;
    } catch (RuntimeException | Error unexpected) {
      // Report a failed allocation, since an exception must never escape into Lua's C code.
      return 0;
    }
  }

  /** Resizes a block, or allocates one if it is null. Returns its address, or 0 on failure. */
  long resize(long block, long oldBytes, long newBytes) {
    boolean wasStack = block != 0 && isStack(block, oldBytes);
    // Another block of a stack's initial size may later get a size that no stack has.
    boolean stack = block == 0 ? newBytes == INITIAL_STACK_BYTES : wasStack && fitsStack(newBytes);
    long margin = stack ? STACK_MARGIN_BYTES : 0;
    long taken = block == 0 ? 0 : oldBytes + (wasStack ? STACK_MARGIN_BYTES : 0);
    long grown = newBytes + margin - taken;
    if (grown > 0 && !unbounded && usedBytes + grown > bytesMax) {
      return 0;
    }
    long moved = blocks.resize(block, taken, newBytes + margin);
    if (moved != 0) {
      usedBytes += grown;
      if (wasStack) {
        forget(block);
      }
      if (stack) {
        remember(moved);
      }
    }
    return moved;
  }

  /** Frees a block, unless it is null. */
  void free(long block, long bytes) {
    if (block == 0) {
      return;
    }
    long taken = bytes;
    if (isStack(block, bytes)) {
      taken += STACK_MARGIN_BYTES;
      forget(block);
    }
    usedBytes -= taken;
    blocks.free(block, taken);
  }

  private boolean isStack(long block, long bytes) {
    return fitsStack(bytes)
        && (block == firstStack || (!otherStacks.isEmpty() && otherStacks.contains(block)));
  }

  private static boolean fitsStack(long bytes) {
    return bytes >= INITIAL_STACK_BYTES / 2 && bytes % VALUE_BYTES == 0;
  }

  private void remember(long stack) {
    if (firstStack == 0) {
      firstStack = stack;
    } else {
      otherStacks.add(stack);
    }
  }

  private void forget(long stack) {
    if (stack == firstStack) {
      firstStack = 0;
    } else if (stack != 0) {
      otherStacks.remove(stack);
    }
  }
}
