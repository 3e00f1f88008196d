package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import org.jspecify.annotations.Nullable;

/**
 * Rejects commands because of server state: memory, disk or replicas. Called before every command
 * that could be rejected.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface Gatekeeper {
  /** The context in which a command is checked. */
  enum Context {
    /** Sent by a client, to run immediately. */
    TO_RUN,

    /** Sent by a client, to be queued in a transaction. */
    TO_QUEUE,

    /**
     * The command was blocked, as BLPOP can be, and is about to resume because one of its keys is
     * ready.
     */
    TO_RESUME,

    /** The command is the retry of a completed write, and only repeats its reply. */
    TO_REPEAT,

    /** The command is run by EXEC or by a script, not directly by a client. */
    INDIRECTLY
  }

  /**
   * Returns the error reply, including its code, or null if the command may run.
   *
   * <p>EXEC calls this method for its queued commands, but not for every one. If several commands
   * would get the same verdict ({@link Command#isRefusedLike}), EXEC checks only one of them.
   *
   * @param command the command that is about to run or be queued
   */
  @Nullable String refusal(Command command, Context context);

  /** Called after this gatekeeper refuses a command from the client or from the client's script. */
  default void refused(Client client) {}
}
