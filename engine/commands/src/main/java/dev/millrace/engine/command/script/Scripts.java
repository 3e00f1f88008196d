package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.script.LuaValues;
import dev.millrace.engine.script.Sandbox;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The cache of compiled scripts from EVAL and SCRIPT LOAD, keyed by SHA-1. As in Redis 7.4, only
 * the {@value #EVICTABLE_MAX} most recently used scripts of EVAL are kept. Those of SCRIPT LOAD
 * stay.
 *
 * <p>Owned by: executor thread.
 */
public final class Scripts implements AutoCloseable {
  static final String NO_DEBUGGER =
      "ERR The script debugger is not supported. Scripts of this connection are refused, not run,"
          + " until SCRIPT DEBUG NO.";
  private static final int SHA_DIGITS = 40;
  private static final int EVICTABLE_MAX = 500;
  private static final int OVERHEAD_BYTES = 160;

  /**
   * A cached script. {@code function} is the index of its compiled function in the Lua registry.
   */
  private static final class Script {
    final String sha;
    final byte[] shaBytes;
    final byte[] source;
    final long sourceHash;
    final @Nullable Set<ScriptFlag> flags;
    final int function;

    Script(
        String sha, byte[] source, long sourceHash, @Nullable Set<ScriptFlag> flags, int function) {
      this.sha = sha;
      this.shaBytes = sha.getBytes(StandardCharsets.US_ASCII);
      this.source = source;
      this.flags = flags;
      this.sourceHash = sourceHash;
      this.function = function;
    }

    long shaPrefix() {
      ByteBuffer digits = ByteBuffer.wrap(shaBytes).order(ByteOrder.LITTLE_ENDIAN);
      return prefix(digits.getLong(0), digits.getLong(Long.BYTES));
    }
  }

  private final ScriptEngine engine;
  private final LongObjectMap<Script> bySource = new LongObjectHashMap<>();
  private final LongObjectMap<Script> bySha = new LongObjectHashMap<>();
  private final ScriptState state;
  private long sourceBytes;

  /** The scripts that SCRIPT LOAD has not seen, least recently used first. */
  private final LinkedHashSet<Script> evictable = new LinkedHashSet<>();

  private long evictableBytes;

  public Scripts(ScriptEngine engine) {
    this.engine = engine;
    this.state = new ScriptState(engine.environment(), this::newState);
  }

  /** The Lua state in which scripts run. */
  ScriptState state() {
    return state;
  }

  /** Starts creating the Lua state ahead of the first script. */
  public void prepare() {
    if (!state.isDone()) {
      state.whenDone(() -> {});
    }
  }

  private ScriptState.Instance newState() throws IOException {
    LuaState fresh = engine.newState(engine, engine::killText);
    RedisModule redis = new RedisModule(engine.environment(), fresh, engine.calls());
    Sandbox box = redis.sandbox(engine.random(), redis.forScripts());
    box.setGlobal("__redis__err__handler", fresh::describeError);
    return new ScriptState.Instance(fresh, box);
  }

  /** Implements SCRIPT SHOW. */
  void show(Call call) {
    Script script = find(call.address(2), call.length(2));
    if (script == null) {
      throw CommandError.ofData("NOSCRIPT No matching script.");
    }
    call.reply().bulk(script.source);
  }

  /** Implements EVAL and EVAL_RO. */
  void eval(Call call, boolean readOnly) {
    requireNoDebugger(call);
    int keys = ScriptEngine.keyCount(call, CommandError.NOT_AN_INTEGER);
    Script script = script(call, 1);
    evictExcess();
    run(call, script, keys, readOnly);
  }

  /** Sources are on the Java heap, so their size is limited as well as their number. */
  private void evictExcess() {
    while (evictable.size() > EVICTABLE_MAX || !HeapShare.fits(evictableBytes)) {
      Script oldest = evictable.removeFirst();
      bySource.remove(oldest.sourceHash, oldest);
      bySha.remove(oldest.shaPrefix(), oldest);
      evictableBytes -= oldest.source.length;
      sourceBytes -= oldest.source.length;
      state.release(oldest.function);
      engine.runner().scriptEvicted();
    }
  }

  /** Implements EVALSHA and EVALSHA_RO. */
  void evalSha(Call call, boolean readOnly) {
    requireNoDebugger(call);
    if (call.length(1) != SHA_DIGITS) {
      throw noScript();
    }
    int keys = ScriptEngine.keyCount(call, CommandError.NOT_AN_INTEGER);
    Script script = find(call.address(1), call.length(1));
    if (script == null) {
      throw noScript();
    }
    run(call, script, keys, readOnly);
  }

  private static void requireNoDebugger(Call call) {
    if (call.client().options().debugsScripts()) {
      throw new CommandError(NO_DEBUGGER);
    }
  }

  private static CommandError noScript() {
    return CommandError.ofData("NOSCRIPT No matching script. Please use EVAL.");
  }

  private void run(Call call, Script script, int keys, boolean readOnly) {
    if (evictable.contains(script)) {
      evictable.addLast(script);
    }
    engine.checkAllowed(call.client(), script.flags, readOnly);
    LuaState lua = state.get().lua();
    long main = lua.main();
    ScriptEngine.assignArguments(main, state.get().keys(), call, 3, keys);
    ScriptEngine.assignArguments(main, state.get().argv(), call, 3 + keys, call.argc() - 3 - keys);
    LuaApi.rawGetAt(main, LuaApi.REGISTRY, script.function);
    engine.run(call, lua, script.sha, false, script.flags, readOnly, 0);
  }

  /**
   * Reads the flags in the shebang line of an EVAL script, and returns a dummy command with those
   * flags; see {@link ScriptKinds}. Returns null if there is no valid shebang.
   */
  @Nullable Command kind(Request request) {
    long address = request.address(1);
    int length = request.length(1);
    if (length < 2 || Memory.getByte(address) != '#' || Memory.getByte(address + 1) != '!') {
      return null;
    }
    Script known = bySource.get(Memory.hash(address, length));
    if (known != null && Memory.equalAscii(address, length, known.source)) {
      return kind(known.flags);
    }
    try {
      return kind(Shebang.ofScript(request.bytes(1)).flags());
    } catch (CommandError | MemoryRefusedError e) {
      // Ignore the failure here. EVAL parses the shebang again, and reports the error then.
      return null;
    }
  }

  /** Like {@link #kind(Request)}, for EVALSHA. */
  @Nullable Command kindOfSha(Request request) {
    Script known = find(request.address(1), request.length(1));
    return known == null ? null : kind(known.flags);
  }

  private static @Nullable Command kind(@Nullable Set<ScriptFlag> flags) {
    return flags == null ? null : ScriptKinds.of(flags);
  }

  private @Nullable Script find(long sha, int length) {
    if (length != SHA_DIGITS) {
      return null;
    }
    Script script = bySha.get(prefix(Memory.getLong(sha), Memory.getLong(sha + Long.BYTES)));
    // The exact comparison is much faster, and clients rarely send upper case.
    boolean matches =
        script != null
            && (Memory.equalAscii(sha, length, script.shaBytes)
                || Memory.equalIgnoreCase(sha, length, script.shaBytes));
    return matches ? script : null;
  }

  /**
   * Packs the first 16 hex digits of a script's SHA-1 into a long, for use as a cache key. Each
   * argument holds 8 ASCII digits in upper or lower case. The result interleaves the two groups of
   * digits.
   */
  private static long prefix(long firstDigits, long nextDigits) {
    return values(firstDigits) << 4 | values(nextDigits);
  }

  /**
   * Decodes 8 ASCII hex digits in parallel, one per byte. A digit's value is its low four bits,
   * plus 9 for a letter. Only letters have bit 6 set.
   */
  private static long values(long digits) {
    return (digits & 0x0f0f0f0f0f0f0f0fL) + (digits >>> 6 & 0x0101010101010101L) * 9;
  }

  /** Returns the cached script for a source argument, compiling it if it is new. */
  private Script script(Call call, int argument) {
    long address = call.address(argument);
    int length = call.length(argument);
    long hash = Memory.hash(address, length);
    Script known = bySource.get(hash);
    if (known != null && Memory.equalAscii(address, length, known.source)) {
      return known;
    }
    byte[] source = call.request().bytes(argument);
    String sha = RedisModule.sha1(ByteBuffer.wrap(source));
    Shebang shebang = Shebang.ofScript(source);
    LuaState lua = state.get().lua();
    long main = lua.main();
    if (!lua.load(main, shebang.code(), "@user_script")) {
      String why = LuaValues.text(main, -1);
      LuaApi.setTop(main, LuaState.BASE);
      throw new CommandError("ERR Error compiling script (new function): " + why);
    }
    Script script = new Script(sha, source, hash, shebang.flags(), state.retain(main));
    bySource.put(hash, script);
    bySha.put(script.shaPrefix(), script);
    evictable.add(script);
    evictableBytes += source.length;
    sourceBytes += source.length;
    return script;
  }

  /** Implements SCRIPT LOAD. */
  String load(Call call) {
    Script script = script(call, 2);
    if (evictable.remove(script)) {
      evictableBytes -= script.source.length;
    }
    return script.sha;
  }

  /** Whether the script with the given SHA-1 is cached, for SCRIPT EXISTS. */
  boolean exists(Call call, int argument) {
    return find(call.address(argument), call.length(argument)) != null;
  }

  /** SCRIPT FLUSH: discards all scripts together with their Lua state. */
  void flush() {
    bySource.clear();
    bySha.clear();
    evictable.clear();
    evictableBytes = 0;
    sourceBytes = 0;
    state.discard();
  }

  /** Number of scripts. */
  public int count() {
    return bySha.size();
  }

  /** Memory used by the scripts' Lua state. */
  public long luaBytes() {
    return state.usedBytes();
  }

  /** Memory used by the script sources and their index. */
  public long cacheBytes() {
    return sourceBytes + (long) OVERHEAD_BYTES * bySha.size();
  }

  @Override
  public void close() {
    state.close();
  }
}
