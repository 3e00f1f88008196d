package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The voters, as a node reaches them. Answers come on the thread that asks, later. */
public interface Voters {
  /**
   * Asks what any of them knows of a group, which may be out of date.
   *
   * @param then told the answer; null when none came in time
   */
  void look(String group, Consumer<@Nullable Answer> then);

  /**
   * Has them decide.
   *
   * @param then told the answer; null when none came in time, and then it may still be decided
   */
  void propose(Proposal proposal, Consumer<@Nullable Answer> then);
}
