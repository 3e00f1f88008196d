package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A node's client for the voters. Callbacks run later, on the calling thread. */
public interface Voters {
  /**
   * Reads a group from any one voter, so the result may be stale.
   *
   * @param then called with the reply, or with null on timeout
   */
  void poll(String group, Consumer<@Nullable Answer> then);

  /**
   * Submits a proposal.
   *
   * @param then called with the reply, or with null on timeout, in which case the proposal may
   *     still be committed
   */
  void propose(Proposal proposal, Consumer<@Nullable Answer> then);
}
