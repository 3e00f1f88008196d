package dev.millrace.backlog;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;

/**
 * A Linux libc function, such as {@code mmap(2)} or {@code dup(2)}. The function may take up to six
 * integer or pointer arguments, and must report failure through errno.
 *
 * <p>All functions are bound with the same signature of six {@code long}s, because the JVM
 * generates code for each distinct signature. Binding each function with its real signature took 10
 * % of the startup time.
 *
 * <p>The shared signature is safe on x86-64 and aarch64. Both pass these arguments in registers,
 * including varargs, and a function ignores the registers and bits that it does not declare.
 *
 * <p>Thread-safe.
 *
 * @param function takes the errno capture state and six {@code long}s
 * @param returnsInt whether only the low 32 bits of the result are valid
 */
public record SystemCall(MethodHandle function, boolean returnsInt) {
  public static final int EINTR = 4;
  public static final int EAGAIN = 11;
  private static final int EBADF = 9;
  private static final int EINVAL = 22;
  private static final int ENOSYS = 38;
  private static final int EOPNOTSUPP = 95;

  private static final StructLayout CALL_STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO =
      CALL_STATE.varHandle(MemoryLayout.PathElement.groupElement("errno"));
  private static final FunctionDescriptor SIX_LONGS =
      FunctionDescriptor.of(
          ValueLayout.JAVA_LONG,
          ValueLayout.JAVA_LONG,
          ValueLayout.JAVA_LONG,
          ValueLayout.JAVA_LONG,
          ValueLayout.JAVA_LONG,
          ValueLayout.JAVA_LONG,
          ValueLayout.JAVA_LONG);
  private static final long DESCRIPTION_BYTES_MAX = 256;

  /** Binds a libc function that returns an {@code int}. */
  public static SystemCall returningInt(String name) {
    return new SystemCall(bind(name), true);
  }

  /** Binds a libc function that returns a {@code long}, a size or an address. */
  public static SystemCall returningLong(String name) {
    return new SystemCall(bind(name), false);
  }

  private static MethodHandle bind(String name) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name),
        SIX_LONGS,
        Linker.Option.captureCallState("errno"));
  }

  /** As {@link #call(long, long, long, long, long, long)}. */
  public long call(long first) {
    return call(first, 0, 0, 0, 0, 0);
  }

  /** As {@link #call(long, long, long, long, long, long)}. */
  public long call(long first, long second) {
    return call(first, second, 0, 0, 0, 0);
  }

  /** As {@link #call(long, long, long, long, long, long)}. */
  public long call(long first, long second, long third) {
    return call(first, second, third, 0, 0, 0);
  }

  /**
   * Calls the function, which ignores surplus arguments.
   *
   * @return its result, or -errno if it returned -1, following the kernel's convention
   */
  public long call(long first, long second, long third, long fourth, long fifth, long sixth) {
    try (Arena arena = Arena.ofConfined()) {
      return call(arena.allocate(CALL_STATE), first, second, third, fourth, fifth, sixth);
    }
  }

  /** Allocates errno storage for allocation-free calls, for use by one thread at a time. */
  public static MemorySegment newCallState() {
    return Arena.ofAuto().allocate(CALL_STATE);
  }

  /** As {@link #call(MemorySegment, long, long, long, long, long, long)}. */
  public long call(MemorySegment state, long first, long second, long third, long fourth) {
    return call(state, first, second, third, fourth, 0, 0);
  }

  /**
   * As {@link #call(long, long, long, long, long, long)}, without allocating.
   *
   * @param state from {@link #newCallState}
   */
  public long call(
      MemorySegment state,
      long first,
      long second,
      long third,
      long fourth,
      long fifth,
      long sixth) {
    try {
      long raw = (long) function.invokeExact(state, first, second, third, fourth, fifth, sixth);
      long result = returnsInt ? (int) raw : raw;
      return result == -1 ? -(int) ERRNO.get(state, 0L) : result;
    } catch (Throwable impossible) {
      throw new AssertionError("a call into the C library raises nothing", impossible);
    }
  }

  /**
   * Whether a call's negative result may mean that the file system does not support the operation.
   * This is not certain, because an invalid argument gives the same errno values.
   */
  public static boolean isUnsupported(long failure) {
    return failure == -EINVAL || failure == -ENOSYS || failure == -EOPNOTSUPP || failure == -EBADF;
  }

  /** Returns the strerror text for a negative result of {@link #call(long)}. */
  public static String describe(long failure) {
    int errno = (int) -failure;
    MemorySegment text = MemorySegment.ofAddress(Text.STRERROR.call(errno));
    return text.reinterpret(DESCRIPTION_BYTES_MAX).getString(0) + " (errno " + errno + ")";
  }

  /** Holder that binds strerror lazily, on the first failure. */
  private static final class Text {
    static final SystemCall STRERROR = returningLong("strerror");
  }
}
