package dev.millrace.engine.script;

/**
 * A global variable that holds a new array for each script, as {@code KEYS} does.
 *
 * <p>Short arrays are reused, so that a short script leaves no tables for the collector. A script
 * cannot notice that: the {@link Sandbox} gives it no place to keep a reference, and a table whose
 * shape it has changed is dropped.
 *
 * <p>Owned by: the thread that runs the state.
 */
public final class GlobalArray {
  /** Arrays are kept for each length below this. */
  static final int LENGTHS = 32;

  private final Sandbox sandbox;
  private final long lua;
  private final LuaText name;
  private final int firstReference;

  /** By length, the table that the registry keeps; 0 for none. */
  private final long[] tables = new long[LENGTHS];

  private int currentLength = LENGTHS;

  GlobalArray(Sandbox sandbox, long lua, LuaText name, int firstReference) {
    this.sandbox = sandbox;
    this.lua = lua;
    this.name = name;
    this.firstReference = firstReference;
  }

  /** Assigns an array of nils to the variable, and pushes it for the caller to fill. */
  public void pushNew(int length) {
    recycleCurrent();
    boolean isKept = length < LENGTHS && tables[length] != 0;
    if (isKept) {
      LuaApi.rawGetAt(lua, LuaApi.REGISTRY, firstReference + length);
    } else {
      create(length);
    }
    if (!isKept || length != currentLength) {
      LuaApi.pushValue(lua, -1);
      sandbox.setGlobal(name);
    }
    currentLength = length;
  }

  private void create(int length) {
    LuaApi.createTable(lua, length, 0);
    if (length < LENGTHS) {
      tables[length] = LuaApi.toPointer(lua, -1);
      LuaApi.pushValue(lua, -1);
      LuaApi.rawSetAt(lua, LuaApi.REGISTRY, firstReference + length);
    }
  }

  /** Leaves nothing that the last script put into its array reachable from the registry. */
  private void recycleCurrent() {
    long table = currentLength < LENGTHS ? tables[currentLength] : 0;
    if (table == 0) {
      return;
    }
    if (LuaLayout.arraySize(table) == currentLength
        && !LuaHeap.of(lua).hasHashPart(table)
        && !LuaLayout.hasMetatable(table)) {
      LuaLayout.clearArray(table);
    } else {
      tables[currentLength] = 0;
      LuaApi.pushNil(lua);
      LuaApi.rawSetAt(lua, LuaApi.REGISTRY, firstReference + currentLength);
    }
  }
}
