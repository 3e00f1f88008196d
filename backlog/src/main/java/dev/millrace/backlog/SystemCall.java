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
 * A function of the C library that takes nothing but whole numbers and addresses, at most six, and
 * says by errno why it failed: {@code mmap(2)}, {@code dup(2)} and their like, on Linux.
 *
 * <p>All of them are bound under one signature, of six {@code long}s. That is what x86-64 and
 * aarch64 pass to each of them anyway: six whole registers, of which it reads those it has
 * declared, and of those the bits it has declared, also after the dots of a variable argument list.
 * Java generates the code for a signature where it is first bound, and with a signature for each
 * function that took a tenth of every start.
 *
 * <p>Threads: any.
 *
 * @param function takes the state to capture errno in and six {@code long}s
 * @param returnsInt whether only the lower half of what comes back means anything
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

  /** A function that returns an {@code int}. */
  public static SystemCall returningInt(String name) {
    return new SystemCall(bind(name), true);
  }

  /** A function that returns a {@code long}, a size or an address. */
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
   * Calls the function; it sees as many of the arguments as it takes.
   *
   * @return what it returned, or, where that was -1, errno with its sign turned: the kernel's own
   *     convention
   */
  public long call(long first, long second, long third, long fourth, long fifth, long sixth) {
    try (Arena arena = Arena.ofConfined()) {
      return call(arena.allocate(CALL_STATE), first, second, third, fourth, fifth, sixth);
    }
  }

  /** Memory for errno, with which one thread at a time can make calls that allocate nothing. */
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
   * Whether the error in a negative result is one of those by which a file system says that it has
   * no such function. Wrong arguments give the same ones.
   */
  public static boolean isUnsupported(long failure) {
    return failure == -EINVAL || failure == -ENOSYS || failure == -EOPNOTSUPP || failure == -EBADF;
  }

  /** What the system calls the error in a negative result of {@link #call(long)}. */
  public static String describe(long failure) {
    int errno = (int) -failure;
    MemorySegment text = MemorySegment.ofAddress(Text.STRERROR.call(errno));
    return text.reinterpret(DESCRIPTION_BYTES_MAX).getString(0) + " (errno " + errno + ")";
  }

  /** Bound when something has failed. */
  private static final class Text {
    static final SystemCall STRERROR = returningLong("strerror");
  }
}
