package dev.millrace.engine.script;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.millrace.engine.script.LuaError.Kind;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One Lua state, with support for functions written in Java.
 *
 * <p>Lua raises an error by a {@code longjmp} to the innermost protected call. That jump must not
 * cross a Java frame, so a Java function cannot raise an error directly. It uses a debug hook
 * instead. The function installs {@code lua_error} as the return hook, and returns the error as its
 * result. Lua then calls the hook, which raises the error from C. The function's Lua frame still
 * exists at that point, so the error has the usual source position and function names.
 *
 * <p>Code that catches the error must reset the hook, so {@code pcall}, {@code xpcall} and {@code
 * load} are reimplemented. A coroutine that dies of an error needs no reset, because hooks are per
 * coroutine.
 *
 * <p>To abort a script, this class installs {@code luaL_error} as the line hook. Lua passes each
 * hook a struct that starts with an event number. {@code luaL_error} reads that struct as a C
 * string, so the event number becomes a one-byte error message. {@link #replaceStopMessage} later
 * substitutes a readable error.
 *
 * <p>Owned by: one thread at a time.
 */
public final class LuaState implements AutoCloseable {

  private static final FunctionDescriptor FUNCTION = FunctionDescriptor.of(JAVA_INT, JAVA_LONG);
  private static final FunctionDescriptor HOOK = FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG);
  private static final long RAISE = LuaLibrary.address("lua_error");
  private static final long STOP = LuaLibrary.address("luaL_error");
  private static final int INSTRUCTIONS_PER_POLL = 100_000;
  private static final int ERRORS_PER_POLL = 1_000;
  private static final int CALLS_PER_COLLECTION_STEP = 50;
  private static final long GARBAGE_BYTES_IGNORED = 8 << 20;

  /**
   * The maximum number of consecutive equals signs in a script, as in the delimiter {@code [==[}.
   */
  static final int DELIMITER_MAX = 1 << 16;

  /** Height of the main stack between calls. */
  public static final int BASE = 1;

  /**
   * When a script is aborted, Lua's error message ends with one of these characters. They are Lua's
   * event numbers for the count hook (3) and the line hook (2). The class comment explains why.
   */
  private static final String STOPPED_BY_COUNT = "\u0003";

  private static final String STOPPED_BY_LINE = "\u0002";

  private final Arena arena = Arena.ofShared();
  private final LuaMemory memory;
  private final LuaHeap heap;
  private final Sweeper sweeper;
  private final ByteBuilder builder;
  private final Interrupt interrupt;
  private final Supplier<String> stopText;
  private final MethodHandle enter;
  private final long hook;
  private final long main;
  private final int errorHandler;
  private boolean raising;
  private boolean stopping;
  private int errors;
  private boolean closed;
  private int calls;

  // The memory in use after the latest full collection, and after the latest one between calls.
  private long liveBytes;
  private long restingBytes;

  /** An internal error during the current call. It cannot be thrown across Lua's C frames. */
  private @Nullable Throwable failure;

  /**
   * Creates a state with only Lua's standard libraries.
   *
   * @param bytesMax the memory limit
   * @param interrupt polled while Lua code runs, to decide whether to abort it
   * @param stopText the error message of an aborted script
   */
  @SuppressWarnings("this-escape") // Lua cannot call this object until a script runs
  public LuaState(long bytesMax, Interrupt interrupt, Supplier<String> stopText) {
    this.memory = new LuaMemory(bytesMax);
    this.builder = new ByteBuilder(memory);
    this.interrupt = interrupt;
    this.stopText = stopText;
    MethodHandle onEvent;
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      enter =
          lookup
              .findVirtual(
                  LuaState.class,
                  "enter",
                  MethodType.methodType(int.class, LuaFunction.class, long.class))
              .bindTo(this);
      onEvent =
          lookup
              .findVirtual(
                  LuaState.class,
                  "onCountHook",
                  MethodType.methodType(void.class, long.class, long.class))
              .bindTo(this);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    hook = LuaLibrary.upcall(onEvent, HOOK, arena);
    main = LuaApi.newState(memory.address(arena), 0);
    if (main == 0) {
      throw new OutOfMemoryError("not enough memory for a Lua state");
    }
    heap = LuaHeap.open(memory, main);
    sweeper = new Sweeper(heap, main);
    LuaApi.openLibraries(main);
    push(main, this::describeError);
    errorHandler = LuaApi.top(main);
    assert errorHandler == BASE;
  }

  /** The main coroutine. */
  public long main() {
    return main;
  }

  /** The memory used by the state, in bytes. */
  public long usedBytes() {
    return memory.usedBytes();
  }

  /** Whether a value of this size fits within the memory limit. Check before creating it. */
  public boolean hasRoom(long bytes) {
    return bytes < memory.room();
  }

  void requireRoom(long bytes) {
    memory.requireRoom(bytes);
  }

  ByteBuilder builder() {
    return builder;
  }

  /** Pushes a function written in Java. */
  public void push(long lua, LuaFunction function) {
    LuaApi.pushClosure(lua, address(function), 0);
  }

  /** Returns a C function pointer for a function written in Java. */
  long address(LuaFunction function) {
    return LuaLibrary.upcall(MethodHandles.insertArguments(enter, 0, function), FUNCTION, arena);
  }

  /**
   * Compiles source code and pushes the function.
   *
   * <p>This works around two bugs in Lua 5.1's parser. First, the garbage collector can free
   * strings that the parser still uses, notably the chunk name. So the name is kept on the stack
   * and the collector is stopped. Second, the parser counts the equals signs in {@code [==[} in 32
   * bits without checking for overflow. So overlong delimiters are refused.
   *
   * @return true on success; otherwise the error message is pushed
   */
  public boolean load(long lua, byte[] source, String name) {
    LuaApi.checkStack(lua, 4);
    if (hasOverlongDelimiter(source)) {
      LuaValues.push(lua, "long string delimiter too long");
      return false;
    }
    String chunkName = LuaValues.untilNul(name);
    // Push the script's name, so that it is not garbage collected while the parser uses it. Lua
    // interns strings, so the stack and the parser share one instance.
    LuaValues.push(lua, chunkName);
    boolean before = memory.unbounded(false);
    LuaApi.collect(lua, LuaApi.COLLECT_STOP, 0);
    try (Arena temporary = Arena.ofConfined()) {
      // Never load precompiled bytecode, because Lua does not verify it. A leading space makes Lua
      // treat such input as source text.
      boolean binary = source.length > 0 && source[0] == Native.BINARY_CHUNK;
      byte[] text = binary ? spaced(source) : source;
      return LuaApi.loadBuffer(
              lua, Native.bytes(temporary, text), text.length, Native.cString(temporary, chunkName))
          == 0;
    } finally {
      LuaApi.collect(lua, LuaApi.COLLECT_RESTART, 0);
      memory.unbounded(before);
      LuaApi.remove(lua, -2);
    }
  }

  private static byte[] spaced(byte[] source) {
    byte[] spaced = new byte[source.length + 1];
    spaced[0] = ' ';
    System.arraycopy(source, 0, spaced, 1, source.length);
    return spaced;
  }

  private static boolean hasOverlongDelimiter(byte[] source) {
    int equalsSigns = 0;
    for (byte each : source) {
      equalsSigns = each == '=' ? equalsSigns + 1 : 0;
      if (equalsSigns > DELIMITER_MAX) {
        return true;
      }
    }
    return false;
  }

  /**
   * Calls a Lua function on the main coroutine. The caller pushes the function, then its arguments.
   *
   * @param timed whether to poll the {@link Interrupt}
   * @return true with the results pushed, or false with the error pushed
   * @throws IllegalStateException if a Java function had an internal error, which Lua code cannot
   *     catch
   */
  public boolean call(int arguments, int results, boolean timed) {
    stopping = false;
    raising = false;
    failure = null;
    LuaApi.setHook(main, timed ? hook : 0, timed ? LuaApi.MASK_COUNT : 0, INSTRUCTIONS_PER_POLL);
    boolean before = memory.unbounded(false);
    try {
      boolean succeeded = LuaApi.protectedCall(main, arguments, results, errorHandler) == 0;
      requireNoFailure();
      return succeeded;
    } finally {
      memory.unbounded(before);
      LuaApi.setHook(main, 0, 0, 0);
      raising = false;
    }
  }

  /**
   * Calls a Lua function from a Java function, as {@code pcall} does. On an error, returns false
   * with the error on the stack.
   *
   * <p>This class raises errors by replacing Lua's debug hook, so this method resets the hook
   * afterwards.
   */
  boolean protectedCall(long lua, int arguments, int results) {
    boolean before = memory.unbounded(false);
    boolean ok;
    try {
      ok = LuaApi.protectedCall(lua, arguments, results, 0) == 0;
    } finally {
      memory.unbounded(before);
    }
    if (raising || stopping) {
      raising = false;
      LuaApi.setHook(
          lua,
          stopping ? STOP : hook,
          stopping ? LuaApi.MASK_LINE : LuaApi.MASK_COUNT,
          INSTRUCTIONS_PER_POLL);
    }
    if (!ok && stopping) {
      replaceStopMessage(lua);
    }
    return ok;
  }

  /**
   * Aborting a script produces an unreadable error message; see the class comment. If that message
   * is on top of the stack, this replaces it with the error from {@link #stopText}.
   */
  private void replaceStopMessage(long lua) {
    if (failure != null || LuaApi.type(lua, -1) != LuaApi.TYPE_STRING) {
      return;
    }
    String text = LuaValues.text(lua, -1);
    if (text.endsWith(STOPPED_BY_COUNT) || text.endsWith(STOPPED_BY_LINE)) {
      LuaApi.setTop(lua, -2);
      LuaValues.pushError(lua, stopText.get(), false);
    }
  }

  /** The upcall entry point: runs a function and converts its exceptions to Lua errors. */
  @SuppressWarnings("unused") // called through a method handle
  private int enter(LuaFunction function, long lua) {
    boolean before = memory.unbounded(true);
    try {
      sweeper.step();
      collectIfOverdue(lua);
      return function.run(lua);
    } catch (LuaError error) {
      return raise(lua, error);
    } catch (OutOfMemoryError refused) {
      return raise(lua, LuaError.NO_MEMORY);
    } catch (StackOverflowError overflow) {
      return raise(lua, LuaError.plain("stack overflow"));
    } catch (RuntimeException | Error unexpected) {
      fail(unexpected);
      return raise(lua, LuaError.plain("internal error"));
    } finally {
      memory.unbounded(before);
    }
  }

  private void fail(Throwable cause) {
    failure = failure == null ? cause : failure;
    stopping = true;
    // An untimed call has no hook that would stop it after an error in a coroutine.
    LuaApi.setHook(main, hook, LuaApi.MASK_COUNT, 1);
  }

  /**
   * Throws if the current call has had an internal error. Lua may run a few more instructions
   * before it stops.
   */
  public void requireNoFailure() {
    if (failure != null) {
      throw new IllegalStateException("internal error in a script", failure);
    }
  }

  private int raise(long lua, LuaError error) {
    raising = true;
    if (++errors % ERRORS_PER_POLL == 0) {
      // Each caught error resets the instruction count, so a script that keeps catching errors
      // might never trigger the count hook.
      pollInterrupt(lua);
    }
    LuaApi.checkStack(lua, 8);
    if (error.kind() == Kind.NATIVE) {
      LuaApi.setHook(lua, error.detail(), LuaApi.MASK_RETURN, 0);
      return 0;
    }
    switch (error.kind()) {
      case POSITIONED -> LuaValues.push(lua, LuaValues.position(lua, 1) + error.text());
      case ARGUMENT ->
          LuaValues.push(lua, LuaValues.badArgument(lua, (int) error.detail(), error.text()));
      case TABLE, REPLIED -> LuaValues.pushError(lua, error.text(), error.kind() == Kind.REPLIED);
      default -> LuaValues.push(lua, error.text());
    }
    LuaApi.setHook(lua, RAISE, LuaApi.MASK_RETURN, 0);
    return 1;
  }

  /**
   * Checks whether to abort the script. Normally the check runs after a fixed number of Lua
   * instructions. A slow Java function executes no Lua instructions, so it must call this method
   * itself.
   */
  public void pollInterrupt(long lua) {
    onCountHook(lua, 0);
  }

  /** The instruction count hook. */
  @SuppressWarnings("unused") // the C signature requires the second parameter
  private void onCountHook(long lua, long activation) {
    try {
      if (!stopping && interrupt.shouldAbort()) {
        stopping = true;
      }
    } catch (RuntimeException | Error unexpected) {
      fail(unexpected);
    }
    if (stopping) {
      LuaApi.setHook(lua, STOP, LuaApi.MASK_LINE | LuaApi.MASK_COUNT, 1);
    }
  }

  /** The handler for uncaught errors: wraps the error in a table and adds its source position. */
  public int describeError(long lua) {
    LuaApi.checkStack(lua, 8);
    LuaApi.setTop(lua, 1);
    if (stopping) {
      replaceStopMessage(lua);
    }
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE) {
      String text = LuaValues.describe(lua, 1);
      LuaApi.setTop(lua, 0);
      LuaValues.pushError(lua, "ERR " + text, false);
    }
    LuaValues.addPosition(lua, 1);
    return 1;
  }

  /** Drops the results of a {@link #call}, and collects garbage if that is due. */
  public void endCall() {
    LuaApi.setTop(main, BASE);
    builder.clear();
    sweeper.step();
    if (++calls % CALLS_PER_COLLECTION_STEP == 0) {
      LuaApi.collect(main, LuaApi.COLLECT_STEP, 1);
    }
    liveBytes = Math.min(restingBytes, usedBytes());
    collectIfOverdue(main);
    restingBytes = liveBytes;
  }

  /**
   * Lua 5.1's collector takes one small step per allocation, whatever its size, so large strings
   * outrun it.
   */
  private void collectIfOverdue(long lua) {
    if (usedBytes() > 2 * liveBytes + GARBAGE_BYTES_IGNORED) {
      LuaApi.collect(lua, LuaApi.COLLECT_ALL, 0);
      liveBytes = usedBytes();
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      memory.unbounded(true);
      heap.close();
      LuaApi.close(main);
      builder.free();
      memory.close();
      assert memory.usedBytes() == 0 : memory.usedBytes() + " bytes lost";
      arena.close();
    }
  }
}
