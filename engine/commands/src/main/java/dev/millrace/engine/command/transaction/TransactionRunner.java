package dev.millrace.engine.command.transaction;

import dev.millrace.engine.command.Call;

/**
 * Atomically runs the commands that a client has queued since MULTI.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface TransactionRunner {
  /**
   * Runs the client's open transaction and writes the complete EXEC reply. Then closes the
   * transaction and unwatches all keys.
   */
  void exec(Call call);
}
