package dev.millrace.engine.command;

/** Wraps or replaces command handlers. */
@FunctionalInterface
public interface Interception {
  /** Leaves every handler unchanged. */
  Interception NONE = (command, handler) -> handler;

  /**
   * Called once per command during startup.
   *
   * @param command the full lower-case name, such as {@code xgroup|create}
   * @param handler the original handler
   * @return the handler to use, which may be the original
   */
  CommandHandler around(String command, CommandHandler handler);
}
