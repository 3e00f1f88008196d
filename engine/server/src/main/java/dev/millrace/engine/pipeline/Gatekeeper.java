package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import org.jspecify.annotations.Nullable;

/**
 * Says why a command may not run at this moment: memory, disk, replicas. Asked before every command
 * that could be refused.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface Gatekeeper {
  /** How a command comes to be run. */
  enum Asked {
    /** By a client, and it runs at once. */
    TO_RUN,

    /** By a client, and it is to wait in a transaction. */
    TO_QUEUE,

    /** It was blocked on keys, and one of them is ready. */
    TO_RESUME,

    /** By EXEC or a script, for a client that has asked for those. */
    INDIRECTLY
  }

  /**
   * The error to answer, code and text, or null when the command may run.
   *
   * @param command what is about to run or to be queued; of those that EXEC is about to run, only
   *     one of each kind ({@link Command#isRefusedLike})
   */
  @Nullable String refusal(Command command, Asked asked);

  /** This gatekeeper has just refused a command of that client, or of its script. */
  default void refused(Client client) {}
}
