package dev.millrace.engine.script;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lua's C library and handles to its functions. It must be loaded before anything else in this
 * package is used.
 *
 * <p>Any thread.
 */
public final class LuaLibrary {
  private static final Linker LINKER = Linker.nativeLinker();
  private static volatile @Nullable SymbolLookup symbols;

  private LuaLibrary() {}

  /**
   * Loads the library once per process.
   *
   * @param directories directories for a temporary file if loading from memory fails, in order of
   *     preference
   * @throws IOException if all attempts fail, with the reason for each
   */
  public static synchronized void load(List<Path> directories) throws IOException {
    if (symbols == null) {
      symbols = LuaBinary.load(directories);
    }
  }

  private static MemorySegment find(String function) {
    SymbolLookup loaded = symbols;
    if (loaded == null) {
      throw new IllegalStateException("Lua is not loaded yet");
    }
    return loaded.findOrThrow(function);
  }

  /** Address of a C function. */
  static long address(String function) {
    return find(function).address();
  }

  /** A handle to a C function. */
  static MethodHandle handle(String function, FunctionDescriptor type) {
    return LINKER.downcallHandle(find(function), type);
  }

  /**
   * A handle to a short C function that neither allocates nor raises errors. The call skips the
   * JVM's thread state transition, which is most of its cost.
   */
  static MethodHandle criticalHandle(String function, FunctionDescriptor type) {
    return LINKER.downcallHandle(find(function), type, Linker.Option.critical(false));
  }

  /** Like {@link #criticalHandle}, for a libc function. */
  static MethodHandle systemHandle(String function, FunctionDescriptor type) {
    return LINKER.downcallHandle(
        LINKER.defaultLookup().findOrThrow(function), type, Linker.Option.critical(false));
  }

  /** The address of an upcall stub for {@code target}, valid for the lifetime of {@code arena}. */
  static long upcall(MethodHandle target, FunctionDescriptor type, Arena arena) {
    return LINKER.upcallStub(target, type, arena).address();
  }
}
