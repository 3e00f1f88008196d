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
  /** A command finished after {@code nanos}. For a blocked command, called when it is served. */
  void ran(Client client, Request request, Command command, long nanos);

  /** A command blocked on keys. {@link #ran} follows only if a key serves it. */
  default void waits(Client client, Request request, Command command) {}

  /** A command that feeds MONITOR itself (SKIP_MONITOR, used by scripts) is starting. */
  default void begins(Client client, Request request, Command command) {}

  /** A script ran a command for {@code nanos}, through the script pseudo-client. */
  default void ranInScript(Client client, Request request, Command command, long nanos) {}

  /** A command was refused before it ran. */
  default void refused(Client client, Request request, Command command) {}
}
