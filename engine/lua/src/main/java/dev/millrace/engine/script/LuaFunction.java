package dev.millrace.engine.script;

/**
 * A Java function that Lua can call. It reads its arguments from the Lua stack, starting at index
 * 1, and pushes its results. If it throws, it must leave the arguments on the stack.
 *
 * <p>Runs on: the thread that runs the Lua state.
 */
@FunctionalInterface
public interface LuaFunction {
  /**
   * Runs the function.
   *
   * @param lua the calling coroutine
   * @return number of results on top of the stack
   * @throws LuaError to raise an error in Lua
   */
  int run(long lua);
}
