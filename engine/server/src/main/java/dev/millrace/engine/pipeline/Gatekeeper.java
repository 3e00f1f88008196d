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

    /** Run by EXEC or a script on behalf of a client. */
    INDIRECTLY
  }

  /**
   * Returns the error reply, including its code, or null if the command may run.
   *
   * @param command the command about to run or be queued. At EXEC, the queued commands are checked.
   *     If the same rules apply to several of them ({@link Command#isRefusedLike}), only one of
   *     those is checked.
   */
  @Nullable String refusal(Command command, Context context);

  /** Called after this gatekeeper refuses a command from the client or from the client's script. */
  default void refused(Client client) {}
}
