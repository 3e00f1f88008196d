package dev.millrace.engine.admin.info;

/**
 * Memory used by scripts and functions, for INFO and MEMORY STATS.
 *
 * @param scripts number of cached scripts
 * @param scriptBytes size of the script sources and their index
 * @param scriptLuaBytes size of the Lua state for scripts
 * @param libraries number of libraries
 * @param functions number of functions in all libraries
 * @param functionBytes size of the library sources and the function index
 * @param functionLuaBytes size of the Lua state for libraries
 */
public record ScriptMemory(
    int scripts,
    long scriptBytes,
    long scriptLuaBytes,
    int libraries,
    int functions,
    long functionBytes,
    long functionLuaBytes) {
  /** No scripts or functions. */
  public static final ScriptMemory NONE = new ScriptMemory(0, 0, 0, 0, 0, 0, 0);
}
