package dev.millrace.engine.script;

import java.util.Arrays;
import java.util.List;

/**
 * The script environment: a read-only, safe subset of Lua's libraries, plus Millrace's own.
 *
 * <p>Lua 5.1 has no read-only tables. They are emulated by an empty proxy whose metatable reads
 * from the backing table and rejects writes. The functions that bypass metatables ({@code next},
 * {@code pairs}, {@code rawget}, {@code rawset}, {@code getmetatable}, {@code setmetatable}, {@code
 * table.insert}) are replaced by proxy-aware versions. Backing tables are never exposed.
 *
 * <p>Owned by: the thread that runs the state.
 */
public final class Sandbox {
  private static final String READ_ONLY = "Attempt to modify a readonly table";
  private static final int FIRST_BACKING_TABLE = 1 << 20;
  private static final List<String> FUNCTIONS =
      List.of(
          "assert",
          "collectgarbage",
          "error",
          "gcinfo",
          "ipairs",
          "rawequal",
          "select",
          "tonumber",
          "tostring",
          "type",
          "_VERSION");
  private static final List<String> LIBRARIES = List.of("coroutine", "math", "string", "table");

  /** The Redis version whose script libraries are provided. */
  public enum Dialect {
    REDIS_7_0,
    LATER
  }

  private final LuaState state;
  private final ProtectedCalls calls;
  private long[] readOnly = new long[16];
  private int readOnlyCount;
  private int nextArrayReference = 2 * FIRST_BACKING_TABLE;
  private final int globals;
  private final long globalsPointer;
  private final long nextAddress;
  private final long refuseAddress;
  private final long missingAddress;
  private final long stringMeta;
  private final int stringMetaTable;
  private final long nativeNext;
  private final long nativePairs;
  private final long nativeRawGet;
  private final long nativeRawSet;
  private final long nativeGetMetatable;
  private final long nativeSetMetatable;
  private final long nativeInsert;
  private final long nativeUnpack;

  /**
   * Replaces a state's global variables with the sandbox.
   *
   * @param random the generator for {@code math.random}
   * @param modules extra modules, besides Lua's own and the four built-in libraries
   */
  @SuppressWarnings("this-escape") // Lua cannot call this object until a script runs
  public Sandbox(LuaState state, RandomNumbers random, List<LuaModule> modules, Dialect dialect) {
    this.state = state;
    this.calls = new ProtectedCalls(state);
    this.nextAddress = state.address(this::next);
    this.refuseAddress =
        state.address(each -> {
          throw LuaError.positioned(READ_ONLY);
        });
    this.missingAddress = state.address(Sandbox::missing);
    long lua = state.main();
    LuaApi.pushValue(lua, LuaApi.GLOBALS);
    int from = LuaApi.top(lua);
    nativeNext = nativeOf(lua, from, "next");
    nativePairs = nativeOf(lua, from, "pairs");
    nativeRawGet = nativeOf(lua, from, "rawget");
    nativeRawSet = nativeOf(lua, from, "rawset");
    nativeGetMetatable = nativeOf(lua, from, "getmetatable");
    nativeSetMetatable = nativeOf(lua, from, "setmetatable");
    nativeUnpack = nativeOf(lua, from, "unpack");
    LuaValues.field(lua, from, "table");
    nativeInsert = nativeOf(lua, LuaApi.top(lua), "insert");
    LuaApi.setTop(lua, from);

    LuaApi.createTable(lua, 0, 64);
    int to = LuaApi.top(lua);
    for (String name : FUNCTIONS) {
      LuaValues.field(lua, from, name);
      LuaValues.setField(lua, to, name);
    }
    exposeReplacements(lua, from, to, random);
    for (String name : LIBRARIES) {
      LuaValues.field(lua, from, name);
      exposeLibrary(lua, to, name);
    }
    List<LuaModule> own =
        List.of(
            BitLibrary.module(),
            new JsonLibrary(state, dialect).module(),
            new MessagePackLibrary(state).module(),
            new StructLibrary(state).module());
    for (List<LuaModule> group : List.of(own, modules)) {
      for (LuaModule module : group) {
        module.push(state, lua);
        exposeLibrary(lua, to, module.name());
        exposeAliases(lua, to, module);
      }
    }
    stringMetaTable = protectStrings(lua, to);
    stringMeta = backingPointer(lua, stringMetaTable);

    LuaApi.pushValue(lua, to);
    globals = protect(lua);
    globalsPointer = readOnly[globals];
    rejectMissingGlobals(lua, to);
    LuaApi.pushValue(lua, -1);
    LuaValues.setField(lua, to, "_G");
    LuaApi.replace(lua, LuaApi.GLOBALS);
    LuaApi.setTop(lua, from - 1);
  }

  private static long nativeOf(long lua, int table, String name) {
    LuaValues.field(lua, table, name);
    long address = LuaApi.toCFunction(lua, -1);
    LuaApi.setTop(lua, -2);
    return address;
  }

  private void exposeReplacements(long lua, int from, int to, RandomNumbers random) {
    LuaApi.pushClosure(lua, nextAddress, 0);
    LuaValues.setField(lua, to, "next");
    expose(lua, to, "pairs", this::pairs);
    expose(lua, to, "rawget", this::rawGet);
    expose(lua, to, "rawset", this::rawSet);
    expose(lua, to, "getmetatable", this::getMetatable);
    expose(lua, to, "setmetatable", this::setMetatable);
    expose(lua, to, "unpack", this::unpack);
    expose(lua, to, "pcall", calls::pcall);
    expose(lua, to, "xpcall", calls.xpcall(nativeOf(lua, from, "xpcall")));
    expose(lua, to, "load", calls.load(nativeOf(lua, from, "load")));
    expose(lua, to, "loadstring", calls.loadString(nativeOf(lua, from, "loadstring")));
    LuaValues.field(lua, from, "table");
    expose(lua, LuaApi.top(lua), "insert", this::insert);
    LuaApi.setTop(lua, -2);
    LuaValues.field(lua, from, "math");
    expose(lua, LuaApi.top(lua), "random", random::next);
    expose(lua, LuaApi.top(lua), "randomseed", random::seed);
    LuaApi.setTop(lua, -2);
  }

  private void expose(long lua, int table, String name, LuaFunction function) {
    state.push(lua, function);
    LuaValues.setField(lua, table, name);
  }

  private static void exposeAliases(long lua, int to, LuaModule module) {
    for (String alias : module.aliases()) {
      LuaValues.field(lua, to, module.name());
      LuaValues.setField(lua, to, alias);
    }
  }

  /** Pops the table on top of the stack and exposes it to scripts as a read-only global. */
  private void exposeLibrary(long lua, int to, String name) {
    protect(lua);
    LuaValues.setField(lua, to, name);
  }

  /**
   * Replaces the table on top of the stack with a read-only proxy.
   *
   * @return the proxy's index in {@link #readOnly}
   */
  private int protect(long lua) {
    int proxyIndex = readOnlyCount;
    if (proxyIndex == readOnly.length) {
      readOnly = Arrays.copyOf(readOnly, proxyIndex * 2);
    }
    readOnlyCount++;
    int backingTable = LuaApi.top(lua);
    LuaApi.pushValue(lua, backingTable);
    LuaApi.rawSetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE + proxyIndex);
    LuaApi.createTable(lua, 0, 0);
    readOnly[proxyIndex] = LuaApi.toPointer(lua, -1);
    LuaApi.createTable(lua, 0, 2);
    int meta = LuaApi.top(lua);
    LuaApi.pushValue(lua, backingTable);
    LuaValues.setField(lua, meta, "__index");
    LuaApi.pushClosure(lua, refuseAddress, 0);
    LuaValues.setField(lua, meta, "__newindex");
    LuaApi.setMetatable(lua, -2);
    LuaApi.replace(lua, backingTable);
    return proxyIndex;
  }

  /**
   * Makes string methods use the read-only {@code string} library, and wraps the string metatable
   * in a read-only proxy. Returns that proxy's index.
   */
  private int protectStrings(long lua, int to) {
    LuaValues.push(lua, "");
    LuaApi.getMetatable(lua, -1);
    int meta = LuaApi.top(lua);
    LuaValues.field(lua, to, "string");
    LuaValues.setField(lua, meta, "__index");
    int proxyIndex = protect(lua);
    // Keep the proxy in the registry, for getmetatable to return.
    LuaApi.rawSetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE - 1);
    LuaApi.setTop(lua, to);
    return proxyIndex;
  }

  /** Makes reading a global variable that does not exist an error. */
  private void rejectMissingGlobals(long lua, int to) {
    rejectMissingFields(lua, to);
    LuaApi.getMetatable(lua, to);
    protect(lua);
    LuaApi.rawSetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE - 2);
  }

  private static int missing(long lua) {
    String name =
        LuaValues.isText(lua, 2) ? LuaValues.textUntilNul(lua, 2) : LuaValues.describe(lua, 2);
    throw LuaError.positioned(
        "Script attempted to access nonexistent global variable '" + name + "'");
  }

  private long backingPointer(long lua, int proxyIndex) {
    LuaApi.rawGetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE + proxyIndex);
    long pointer = LuaApi.toPointer(lua, -1);
    LuaApi.setTop(lua, -2);
    return pointer;
  }

  /** Pops a value from the main coroutine's stack and assigns it to a global variable. */
  public void setGlobal(String name) {
    LuaValues.push(state.main(), name);
    setNamedGlobal();
  }

  /** Pops a value and assigns it to a global variable, whose name is a preallocated constant. */
  void setGlobal(LuaText name) {
    name.push(state.main());
    setNamedGlobal();
  }

  /** Sets a global variable. Expects the name on top of the stack and the value below it. */
  private void setNamedGlobal() {
    long lua = state.main();
    LuaApi.insert(lua, -2);
    LuaApi.rawGetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE + globals);
    LuaApi.insert(lua, -3);
    LuaApi.rawSet(lua, -3);
    LuaApi.setTop(lua, -2);
  }

  /** Declares a global variable that gets a new array for each script. */
  public GlobalArray globalArray(LuaText name) {
    int first = nextArrayReference;
    nextArrayReference += GlobalArray.LENGTHS;
    return new GlobalArray(this, state.main(), name, first);
  }

  /** Sets a global function. */
  public void setGlobal(String name, LuaFunction function) {
    state.push(state.main(), function);
    setGlobal(name);
  }

  /**
   * Builds the restricted environment that {@link #restrictGlobals} switches to. It contains only
   * the given module. Reading any other global, or a missing field of the module, is an error.
   */
  public void prepareRestricted(LuaModule only) {
    long lua = state.main();
    int top = LuaApi.top(lua);
    LuaApi.createTable(lua, 0, 1);
    only.push(state, lua);
    rejectMissingFields(lua, top + 2);
    protect(lua);
    LuaValues.setField(lua, top + 1, only.name());
    exposeAliases(lua, top + 1, only);
    rejectMissingFields(lua, top + 1);
    LuaApi.rawSetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE - 3);
  }

  /**
   * Switches to the restricted globals built by {@link #prepareRestricted}, until {@link
   * #restoreGlobals} is called.
   */
  public void restrictGlobals() {
    switchGlobals(FIRST_BACKING_TABLE - 3);
  }

  /** Restores the full set of globals after {@link #restrictGlobals}. */
  public void restoreGlobals() {
    switchGlobals(FIRST_BACKING_TABLE + globals);
  }

  private void switchGlobals(int registered) {
    long lua = state.main();
    int top = LuaApi.top(lua);
    pushGlobalsMeta(lua);
    LuaApi.rawGetAt(lua, LuaApi.REGISTRY, registered);
    LuaValues.setField(lua, top + 1, "__index");
    LuaApi.setTop(lua, top);
  }

  private static void pushGlobalsMeta(long lua) {
    LuaApi.pushValue(lua, LuaApi.GLOBALS);
    LuaApi.getMetatable(lua, -1);
    LuaApi.remove(lua, -2);
  }

  private void rejectMissingFields(long lua, int table) {
    LuaApi.createTable(lua, 0, 1);
    LuaApi.pushClosure(lua, missingAddress, 0);
    LuaValues.setField(lua, LuaApi.top(lua) - 1, "__index");
    LuaApi.setMetatable(lua, table);
  }

  /**
   * Looks up the table at the given stack index among the read-only proxies. Returns its position
   * in {@link #readOnly}, or -1 if it is not a proxy.
   */
  private int proxyIndexOf(long lua, int index) {
    if (LuaApi.type(lua, index) != LuaApi.TYPE_TABLE) {
      return -1;
    }
    long pointer = LuaApi.toPointer(lua, index);
    for (int i = 0; i < readOnlyCount; i++) {
      if (readOnly[i] == pointer) {
        return i;
      }
    }
    return -1;
  }

  /** Replaces a read-only proxy on the stack with its backing table. */
  private void unwrap(long lua, int index, int proxyIndex) {
    LuaApi.rawGetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE + proxyIndex);
    LuaApi.replace(lua, index);
  }

  private int next(long lua) {
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE) {
      throw LuaError.raisedBy(nativeNext);
    }
    int proxyIndex = proxyIndexOf(lua, 1);
    LuaApi.setTop(lua, 2);
    if (proxyIndex >= 0) {
      unwrap(lua, 1, proxyIndex);
    }
    // Use a protected call, because Lua's next raises an error for a key that is not in the table.
    LuaApi.pushClosure(lua, nativeNext, 0);
    LuaApi.insert(lua, 1);
    if (!state.protectedCall(lua, 2, LuaApi.MULTIPLE_RESULTS)) {
      throw LuaError.plain(LuaValues.describe(lua, -1));
    }
    return LuaApi.top(lua);
  }

  private int pairs(long lua) {
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE) {
      throw LuaError.raisedBy(nativePairs);
    }
    LuaApi.setTop(lua, 1);
    if (proxyIndexOf(lua, 1) >= 0) {
      LuaApi.pushClosure(lua, nextAddress, 0);
    } else {
      LuaApi.pushClosure(lua, nativeNext, 0);
    }
    LuaApi.insert(lua, 1);
    LuaApi.pushNil(lua);
    return 3;
  }

  private int rawGet(long lua) {
    int proxyIndex = proxyIndexOf(lua, 1);
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE || LuaApi.top(lua) < 2) {
      throw LuaError.raisedBy(nativeRawGet);
    }
    LuaApi.setTop(lua, 2);
    if (proxyIndex >= 0) {
      unwrap(lua, 1, proxyIndex);
    }
    LuaApi.rawGet(lua, 1);
    return 1;
  }

  private int rawSet(long lua) {
    if (proxyIndexOf(lua, 1) >= 0) {
      throw LuaError.plain(READ_ONLY);
    }
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE || LuaApi.top(lua) < 3 || !isKey(lua, 2)) {
      throw LuaError.raisedBy(nativeRawSet);
    }
    LuaApi.setTop(lua, 3);
    TableGrowth.set(state, lua, 1);
    return 1;
  }

  private static boolean isKey(long lua, int index) {
    int type = LuaApi.type(lua, index);
    return type != LuaApi.TYPE_NIL
        && !(type == LuaApi.TYPE_NUMBER && Double.isNaN(LuaApi.toNumber(lua, index)));
  }

  private int getMetatable(long lua) {
    if (LuaApi.top(lua) == 0) {
      throw LuaError.raisedBy(nativeGetMetatable);
    }
    int proxyIndex = proxyIndexOf(lua, 1);
    if (proxyIndex >= 0) {
      if (LuaApi.toPointer(lua, 1) == globalsPointer) {
        LuaApi.rawGetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE - 2);
      } else {
        LuaApi.pushNil(lua);
      }
      return 1;
    }
    if (!LuaApi.getMetatable(lua, 1)) {
      LuaApi.pushNil(lua);
      return 1;
    }
    if (LuaApi.toPointer(lua, -1) == stringMeta) {
      LuaApi.rawGetAt(lua, LuaApi.REGISTRY, FIRST_BACKING_TABLE - 1);
      return 1;
    }
    int meta = LuaApi.top(lua);
    if (LuaValues.field(lua, meta, "__metatable") == LuaApi.TYPE_NIL) {
      LuaApi.setTop(lua, meta);
    }
    return 1;
  }

  private int setMetatable(long lua) {
    if (proxyIndexOf(lua, 1) >= 0) {
      throw LuaError.plain(READ_ONLY);
    }
    int type = LuaApi.type(lua, 2);
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE
        || (type != LuaApi.TYPE_NIL && type != LuaApi.TYPE_TABLE)) {
      throw LuaError.raisedBy(nativeSetMetatable);
    }
    LuaApi.setTop(lua, 2);
    if (LuaApi.getMetatable(lua, 1)) {
      if (LuaValues.field(lua, 3, "__metatable") != LuaApi.TYPE_NIL) {
        LuaApi.setTop(lua, 2);
        throw LuaError.raisedBy(nativeSetMetatable);
      }
      LuaApi.setTop(lua, 2);
    }
    LuaApi.setMetatable(lua, 1);
    return 1;
  }

  /** Replaces Lua's unpack, which crashes the process if the range overflows 32 bits. */
  private int unpack(long lua) {
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE) {
      throw LuaError.raisedBy(nativeUnpack);
    }
    int from = isGiven(lua, 2) ? LuaValues.checkInt(lua, 2) : 1;
    int to = isGiven(lua, 3) ? LuaValues.checkInt(lua, 3) : (int) LuaApi.objectLength(lua, 1);
    long count = Math.max(0, (long) to - from + 1);
    if (count > Integer.MAX_VALUE || !LuaApi.checkStack(lua, (int) count)) {
      throw LuaError.positioned("too many results to unpack");
    }
    for (int i = 0; i < count; i++) {
      LuaApi.rawGetAt(lua, 1, from + i);
    }
    return (int) count;
  }

  private static boolean isGiven(long lua, int index) {
    return LuaApi.top(lua) >= index && LuaApi.type(lua, index) != LuaApi.TYPE_NIL;
  }

  private int insert(long lua) {
    if (proxyIndexOf(lua, 1) >= 0) {
      throw LuaError.plain(READ_ONLY);
    }
    int arguments = LuaApi.top(lua);
    boolean append = arguments == 2;
    if (LuaApi.type(lua, 1) != LuaApi.TYPE_TABLE
        || !(append || (arguments == 3 && LuaApi.isNumber(lua, 2)))) {
      throw LuaError.raisedBy(nativeInsert);
    }
    long end = LuaApi.objectLength(lua, 1) + 1;
    long at = append ? end : (int) LuaValues.toLong(LuaApi.toNumber(lua, 2));
    long size = Math.max(end, at);
    for (long i = size; i > at; i--) {
      LuaApi.rawGetAt(lua, 1, (int) (i - 1));
      TableGrowth.setAt(state, lua, 1, (int) i);
    }
    TableGrowth.setAt(state, lua, 1, (int) at);
    return 0;
  }
}
