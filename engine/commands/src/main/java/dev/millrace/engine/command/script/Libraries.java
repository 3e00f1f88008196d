package dev.millrace.engine.command.script;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaModule;
import dev.millrace.engine.script.LuaState;
import dev.millrace.engine.script.LuaValues;
import dev.millrace.engine.script.Sandbox;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The function libraries added by FUNCTION LOAD, compiled in one dedicated Lua state.
 *
 * <p>Owned by: executor thread.
 */
public final class Libraries implements AutoCloseable {
  private static final CommandError BAD_KEY_COUNT =
      new CommandError("ERR Bad number of keys provided");

  /** How FUNCTION RESTORE treats existing libraries. */
  public enum Policy {
    FLUSH,
    APPEND,
    REPLACE
  }

  /** Where a library comes from. */
  enum Origin {
    /** A client. The library's code must finish within a time limit. */
    CLIENT,
    /** A master or a file. The library was accepted once, so it loads however long that takes. */
    DATASET;

    static Origin of(Call call) {
      return call.client().isMasterOrInternal() ? DATASET : CLIENT;
    }
  }

  private static final long LOAD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);
  private static final String LOAD_TIMEOUT = "ERR FUNCTION LOAD timeout";

  private static final int OVERHEAD_BYTES = 200;

  private final Environment environment;
  private final ScriptEngine engine;
  private final Map<String, Library> libraries = new LinkedHashMap<>();
  private final FunctionIndex functions = new FunctionIndex();

  private final ScriptState state;
  private @Nullable Library loading;
  private long loadingSince;

  public Libraries(ScriptEngine engine) {
    this.environment = engine.environment();
    this.engine = engine;
    this.state = new ScriptState(environment, this::newState);
  }

  /** The Lua state in which functions run. */
  ScriptState state() {
    return state;
  }

  private ScriptState.Instance newState() throws IOException {
    LuaState fresh =
        engine.newState(
            this::shouldAbort, () -> loading == null ? engine.killText() : LOAD_TIMEOUT);
    RedisModule redis = new RedisModule(environment, fresh, engine.calls());
    // Valkey also exposes the Lua table "redis" as "server". Add that alias regardless of
    // redis-version, because libraries from a Valkey master must always load.
    LuaModule running = redis.forFunctions().alsoNamed(RedisModule.VALKEY_NAME);
    Sandbox box = redis.sandbox(engine.random(), running);
    box.prepareRestricted(redis.forLoading(this::register).alsoNamed(RedisModule.VALKEY_NAME));
    return new ScriptState.Instance(fresh, box);
  }

  private boolean shouldAbort() {
    return loading == null
        ? engine.shouldAbort()
        : environment.nanoTime() - loadingSince > LOAD_NANOS_MAX;
  }

  /** {@code redis.register_function}, called by the code of the library that is being loaded. */
  private int register(long lua) {
    Library library = loading;
    Registration registration = Registration.of(lua, library != null);
    assert library != null;
    if (library.functions.containsKey(registration.name())) {
      throw Registration.refused("Function already exists in the library");
    }
    LuaApi.pushValue(lua, registration.callback());
    int reference = state.retain(lua);
    library.functions.put(
        registration.name(),
        new Library.Function(
            registration.name(),
            registration.description(),
            registration.flags(),
            reference,
            library));
    return 0;
  }

  /** Loads a library of an RDB file. */
  public String load(byte[] source, boolean replace) {
    return load(source, replace, Origin.DATASET);
  }

  /**
   * Loads a library.
   *
   * @param replace whether to replace an existing library of the same name
   * @return the library name
   * @throws CommandError if loading fails, in which case nothing is changed
   */
  String load(byte[] source, boolean replace, Origin origin) {
    Shebang shebang = Shebang.ofLibrary(source);
    Library old = libraries.get(shebang.name());
    if (old != null && !replace) {
      throw CommandError.ofData("ERR Library '" + shebang.name() + "' already exists");
    }
    Library library = compile(shebang, source, origin);
    try {
      requireNew(library, old);
    } catch (CommandError taken) {
      release(library);
      throw taken;
    }
    if (old != null) {
      remove(old);
    }
    add(library);
    return library.name;
  }

  private Library compile(Shebang shebang, byte[] source, Origin origin) {
    LuaState lua = state.get().lua();
    Sandbox box = state.get().sandbox();
    long main = lua.main();
    if (!lua.load(main, shebang.code(), "@user_function")) {
      String message = LuaValues.text(main, -1);
      LuaApi.setTop(main, LuaState.BASE);
      throw new CommandError("ERR Error compiling function: " + message);
    }
    Library library = new Library(shebang.name(), source);
    loading = library;
    loadingSince = environment.nanoTime();
    box.restrictGlobals();
    String error = null;
    try {
      if (!lua.call(0, 0, origin == Origin.CLIENT)) {
        error = errorText(main);
      }
    } finally {
      box.restoreGlobals();
      loading = null;
      lua.endCall();
    }
    if (error != null) {
      release(library);
      throw new CommandError("ERR Error registering functions: " + error);
    }
    if (library.functions.isEmpty()) {
      throw new CommandError("ERR No functions registered");
    }
    return library;
  }

  private static String errorText(long lua) {
    int top = LuaApi.top(lua);
    if (LuaApi.type(lua, top) == LuaApi.TYPE_TABLE) {
      LuaValues.field(lua, top, "err");
    }
    return LuaValues.isText(lua, -1) ? LuaValues.text(lua, -1) : "ERR unknown error";
  }

  private void requireNew(Library library, @Nullable Library old) {
    for (String name : library.functions.keySet()) {
      Library.Function existing = functions.find(name);
      if (existing != null && existing.library() != old) {
        throw CommandError.ofData("ERR Function " + name + " already exists");
      }
    }
  }

  private void add(Library library) {
    libraries.put(library.name, library);
    library.functions.values().forEach(functions::add);
  }

  private void remove(Library library) {
    unlist(library);
    release(library);
  }

  private void unlist(Library library) {
    libraries.remove(library.name, library);
    library.functions.keySet().forEach(functions::remove);
  }

  /** Releases a library's functions to Lua's garbage collector. */
  private void release(Library library) {
    library.functions.values().forEach(function -> state.release(function.reference()));
  }

  /** FUNCTION DELETE. */
  void delete(String name) {
    Library library = libraries.get(name);
    if (library == null) {
      throw CommandError.ofData("ERR Library not found");
    }
    remove(library);
  }

  /** FUNCTION FLUSH: discards all libraries together with their Lua state. */
  public void flush() {
    libraries.clear();
    functions.clear();

    state.discard();
  }

  /**
   * FUNCTION RESTORE: loads the libraries atomically.
   *
   * @throws CommandError if any library fails to load, in which case nothing is changed
   */
  void restore(List<byte[]> sources, Policy policy, Origin origin) {
    List<String> names = sources.stream().map(source -> Shebang.ofLibrary(source).name()).toList();
    List<Library> replaced =
        policy == Policy.FLUSH
            ? List.copyOf(all())
            : names.stream().distinct().map(libraries::get).filter(Objects::nonNull).toList();
    if (policy == Policy.APPEND && !replaced.isEmpty()) {
      // FUNCTION RESTORE reports the library name without quotes, unlike FUNCTION LOAD.
      throw CommandError.ofData("ERR Library " + replaced.getFirst().name + " already exists");
    }
    // The old libraries stay compiled until the end, so that undoing a failure runs no Lua code.
    replaced.forEach(this::unlist);
    try {
      sources.forEach(source -> load(source, policy == Policy.REPLACE, origin));
    } catch (RuntimeException | Error e) {
      names.stream().filter(libraries::containsKey).forEach(this::delete);
      replaced.forEach(this::add);
      throw e;
    }
    replaced.forEach(this::release);
  }

  /**
   * Looks up the function that an FCALL request names. Returns a dummy command with that function's
   * flags, so that the server can check the function like any command. Returns null if the function
   * does not exist.
   */
  @Nullable Command kind(Request request) {
    Library.Function function = functions.find(request.address(1), request.length(1));
    return function == null ? null : ScriptKinds.of(function.flags());
  }

  /** FCALL and FCALL_RO. */
  void call(Call call, boolean readOnly) {
    Library.Function function = functions.find(call.address(1), call.length(1));
    if (function == null) {
      throw new CommandError("ERR Function not found");
    }
    int keys = ScriptEngine.keyCount(call, BAD_KEY_COUNT);
    engine.checkAllowed(call.client(), function.flags(), readOnly);
    LuaState lua = state.get().lua();
    long main = lua.main();
    LuaApi.rawGetAt(main, LuaApi.REGISTRY, function.reference());
    ScriptEngine.pushArguments(main, call, 3, keys);
    ScriptEngine.pushArguments(main, call, 3 + keys, call.argc() - 3 - keys);
    engine.run(call, lua, function.name(), true, function.flags(), readOnly, 2);
  }

  /** All libraries. */
  Collection<Library> all() {
    return libraries.values();
  }

  /** The sources of all libraries, for snapshots. */
  public List<byte[]> sources() {
    List<byte[]> sources = new ArrayList<>();
    libraries.values().forEach(library -> sources.add(library.source));
    return sources;
  }

  /** Number of libraries. */
  public int libraryCount() {
    return libraries.size();
  }

  /** Number of functions. */
  public int functionCount() {
    return functions.size();
  }

  /** Memory used by the libraries' Lua state. */
  public long luaBytes() {
    return state.usedBytes();
  }

  /** Memory used by the library sources and the function index. */
  public long cacheBytes() {
    long bytes = OVERHEAD_BYTES;
    for (Library library : libraries.values()) {
      bytes += library.source.length + (long) OVERHEAD_BYTES * (1 + library.functions.size());
    }
    return bytes;
  }

  @Override
  public void close() {
    state.close();
  }
}
