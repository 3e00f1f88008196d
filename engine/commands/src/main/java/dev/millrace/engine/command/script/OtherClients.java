package dev.millrace.engine.command.script;

import dev.millrace.engine.command.Client;

/**
 * Serves other clients while a script runs past the busy threshold.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface OtherClients {
  /** Does nothing; used when there are no other clients. */
  OtherClients NONE = (running, refusal) -> {};

  /**
   * Processes a bounded number of commands from other clients.
   *
   * @param running the client that is running the script
   * @param refusal the error for commands that are not allowed during the script
   */
  void serve(Client running, String refusal);
}
