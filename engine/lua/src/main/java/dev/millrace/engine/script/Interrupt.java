package dev.millrace.engine.script;

/**
 * Polled periodically to decide whether to abort the running script.
 *
 * <p>Runs on: the thread that runs the Lua state, during the script.
 */
@FunctionalInterface
public interface Interrupt {
  /** True when the script must end now. */
  boolean shouldAbort();
}
