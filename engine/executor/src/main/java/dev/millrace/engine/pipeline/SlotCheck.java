package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.protocol.Request;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks the hash slots of a command's keys in cluster mode and produces redirections.
 *
 * <p>Runs on: executor thread, before every client command.
 */
public interface SlotCheck {
  /** The redirection error, or null if the command may run on this node. */
  @Nullable String redirection(Client client, Request request, Command command);

  /** Exempts matching requests from redirection, because they access node-local data. */
  void answerLocally(BiPredicate<Request, Command> requests);

  /** The error that all key commands currently get, or null while the cluster is up. */
  @Nullable String outage(boolean isWrite);

  /** The slot of a command's keys; -1 when it has none. */
  int slot(Client client, Request request, Command command);

  /** Whether this node, or its master, owns a slot. */
  boolean isOwnedByShard(int slot);

  /** Whether a slot is MIGRATING or IMPORTING on this node. */
  boolean isMigrating(int slot);

  /**
   * Like {@link #redirection}, for a command inside a script. The client is the script's caller.
   */
  @Nullable String refusalInScript(Client caller, Request request, Command command);

  /** As {@link #redirection}, for a blocked command that is about to be served. */
  @Nullable String redirectionOfBlocked(Client client, Request request, Command command);
}
