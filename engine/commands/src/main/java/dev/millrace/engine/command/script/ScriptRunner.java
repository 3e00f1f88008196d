package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Refusal;
import dev.millrace.engine.command.Route;
import dev.millrace.engine.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * Runs a script's commands as part of the command or transaction that invoked the script.
 *
 * <p>Runs on: executor thread.
 */
public interface ScriptRunner {
  /** Why the server cannot start a script with the flags of {@code kind} now, or null. */
  @Nullable String refusalToStart(Client caller, Command kind);

  /** Why a command may not run for this caller, or null. */
  @Nullable Refusal check(Route route, Client caller, Request request, Command command);

  /** Whether the ACL allows the script's caller to run the command. */
  boolean mayRun(Client caller, Request request, Command command);

  /**
   * Runs a command and writes its reply or error to the client's output.
   *
   * @param propagate whether its effects are appended to the replication stream
   */
  void run(Client client, Request request, Command command, long nowMillis, boolean propagate);

  /**
   * Counts a script's own error in INFO errorstats. Do not use this for the error reply of a
   * command that the script ran.
   */
  void errorReplied(String error);

  /** Counts a script that was evicted from the cache. */
  void scriptEvicted();

  /**
   * Returns how many writes are waiting to be propagated for the current command or transaction.
   */
  int effects();

  /**
   * Stops all propagation, so that the writes of an unfinished script never reach the AOF or a
   * replica. Called when the server exits in the middle of the script; see {@code Effects.seal}.
   */
  void abandon();

  /** Whether this server is a cluster node. */
  boolean isInCluster();

  /** The hash slot of a command's keys; -1 if it has no keys or the server is not in a cluster. */
  int slot(Client caller, Request request, Command command);
}
