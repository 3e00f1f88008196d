package dev.millrace.engine.script;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;

/**
 * Wraps the libc allocator with free lists for small blocks. Lua's garbage collector frees
 * thousands of blocks at once, which is more than libc caches.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class Blocks {
  private static final MethodHandle REALLOC =
      LuaLibrary.systemHandle("realloc", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle FREE =
      LuaLibrary.systemHandle("free", FunctionDescriptor.ofVoid(JAVA_LONG));

  /**
   * The spacing of the size classes: 8, 24, 40 bytes and so on, which glibc allocates without
   * padding.
   */
  private static final int SIZE_STEP = 16;

  private static final int SIZES = 41;
  private static final long SPARE_BYTES_MAX = 2 << 20;

  /**
   * The head of each size class's free list. Each free block starts with the address of the next.
   */
  private final long[] freeLists = new long[SIZES];

  private long spareBytes;

  private static long sizeClass(long bytes) {
    return (bytes + Long.BYTES - 1) / SIZE_STEP;
  }

  private static long capacity(long sizeClass) {
    return sizeClass * SIZE_STEP + Long.BYTES;
  }

  /**
   * Works like {@code realloc}: allocates a new block if the address is 0, and returns 0 on
   * failure.
   */
  long resize(long block, long oldBytes, long bytes) {
    long size = sizeClass(bytes);
    if (size >= SIZES) {
      return realloc(block, bytes);
    }
    // With realloc, growing tables would drain the free lists of small sizes and flood the others.
    long moved = take(size);
    if (block != 0 && moved != 0) {
      Native.copy(block, moved, Math.min(oldBytes, bytes));
      free(block, oldBytes);
    }
    // Lua assumes that shrinking never fails.
    return moved == 0 && bytes <= oldBytes ? block : moved;
  }

  private long take(long size) {
    long spare = freeLists[(int) size];
    if (spare == 0) {
      return realloc(0, capacity(size));
    }
    freeLists[(int) size] = Native.getLong(spare);
    spareBytes -= capacity(size);
    return spare;
  }

  /** Frees a block, given the size last passed to {@link #resize}. */
  void free(long block, long bytes) {
    long size = sizeClass(bytes);
    if (size >= SIZES) {
      freeInLibc(block);
      return;
    }
    if (spareBytes >= SPARE_BYTES_MAX) {
      // Start over, or sizes that no script needs any more would occupy the lists forever.
      release();
    }
    Native.putLong(block, freeLists[(int) size]);
    freeLists[(int) size] = block;
    spareBytes += capacity(size);
  }

  /** Returns all blocks on the free lists to libc. */
  void release() {
    for (int size = 0; size < SIZES; size++) {
      while (freeLists[size] != 0) {
        freeInLibc(take(size));
      }
    }
  }

  private static long realloc(long block, long bytes) {
    try {
      return (long) REALLOC.invokeExact(block, bytes);
    } catch (Throwable impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static void freeInLibc(long block) {
    try {
      FREE.invokeExact(block);
    } catch (Throwable impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
