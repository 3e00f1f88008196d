package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.protocol.Request;

/**
 * Notified of every executed command (SLOWLOG, LATENCY, MONITOR).
 *
 * <p>Runs on: executor thread, as part of the command, so callbacks must be fast.
 */
@FunctionalInterface
public interface CallObserver {
  /**
   * Called after a command ran for {@code nanos}. A blocked command is reported when it is served.
   */
  void ran(Client client, Request request, Command command, long nanos);

  /**
   * Called when a command blocks on keys. {@link #ran} follows only if the command is later served
   * with data.
   */
  default void blocked(Client client, Request request, Command command) {}

  /**
   * Called before a command that invokes other commands, such as EVAL. MONITOR can then show the
   * outer command first. The outer command has the flag SKIP_MONITOR, so MONITOR does not show it
   * again when it ends.
   */
  default void begins(Client client, Request request, Command command) {}

  /**
   * Called after a script has run a command. The client is the script's pseudo-client, not the
   * script's caller.
   */
  default void ranInScript(Client client, Request request, Command command, long nanos) {}

  /** A command was refused before it ran. */
  default void refused(Client client, Request request, Command command) {}
}
