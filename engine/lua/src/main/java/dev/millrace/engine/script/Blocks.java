package dev.millrace.engine.script;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;

/**
 * The C library's allocator, with lists of freed small blocks in front of it. Lua's collector frees
 * thousands at once, which is more than the C library caches.
 *
 * <p>Owned by: the thread that runs the state.
 */
final class Blocks {
  private static final MethodHandle REALLOC =
      LuaLibrary.systemHandle("realloc", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG));
  private static final MethodHandle FREE =
      LuaLibrary.systemHandle("free", FunctionDescriptor.ofVoid(JAVA_LONG));

  /** Small sizes are 8, 24, 40 and so on, which glibc fills without waste. */
  private static final int SIZE_STEP = 16;

  private static final int SIZES = 41;
  private static final long SPARE_BYTES_MAX = 2 << 20;

  /** By size. Each spare block begins with the address of the next. */
  private final long[] spares = new long[SIZES];

  private long spareBytes;

  private static long sizeClass(long bytes) {
    return (bytes + Long.BYTES - 1) / SIZE_STEP;
  }

  private static long capacity(long sizeClass) {
    return sizeClass * SIZE_STEP + Long.BYTES;
  }

  /** As {@code realloc}: a block of 0 is a new one, and a result of 0 is a failure. */
  long resize(long block, long bytes) throws Throwable {
    long size = sizeClass(bytes);
    if (size >= SIZES) {
      return (long) REALLOC.invokeExact(block, bytes);
    }
    long spare = spares[(int) size];
    if (block != 0 || spare == 0) {
      return (long) REALLOC.invokeExact(block, capacity(size));
    }
    spares[(int) size] = Native.getLong(spare);
    spareBytes -= capacity(size);
    return spare;
  }

  /** Frees a block that was last resized to so many bytes. */
  void free(long block, long bytes) throws Throwable {
    long size = sizeClass(bytes);
    if (size >= SIZES || spareBytes >= SPARE_BYTES_MAX) {
      FREE.invokeExact(block);
      return;
    }
    Native.putLong(block, spares[(int) size]);
    spares[(int) size] = block;
    spareBytes += capacity(size);
  }

  /** Returns the spare blocks to the C library. */
  void release() {
    try {
      for (int size = 0; size < SIZES; size++) {
        while (spares[size] != 0) {
          FREE.invokeExact(resize(0, capacity(size)));
        }
      }
    } catch (Throwable impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
