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
  enum Asked {
    /** Sent by a client, to run immediately. */
    TO_RUN,

    /** Sent by a client, to be queued in a transaction. */
    TO_QUEUE,

    /** Blocked on keys, and about to resume because a key is ready. */
    TO_RESUME,

    /** Run by EXEC or a script on behalf of a client. */
    INDIRECTLY
  }

  /**
   * Returns the error reply, including its code, or null if the command may run.
   *
   * @param command the command about to run or be queued; for EXEC, only one queued command of each
   *     kind is checked ({@link Command#isRefusedLike})
   */
  @Nullable String refusal(Command command, Asked asked);

  /** Called after this gatekeeper refuses a command from the client or from the client's script. */
  default void refused(Client client) {}
}
