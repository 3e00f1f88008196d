package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Voters that reply immediately. */
final class StubVoters implements Voters {
  final Register register = new Register();
  boolean areReachable = true;

  /** If not null, the voters return this stale reply to queries, as a lagging voter would. */
  @Nullable Answer staleReply;

  @Override
  public void poll(String group, Consumer<@Nullable Answer> then) {
    Answer now = new Answer(true, register.find(group));
    then.accept(areReachable ? Objects.requireNonNullElse(staleReply, now) : null);
  }

  @Override
  public void propose(Proposal proposal, Consumer<@Nullable Answer> then) {
    then.accept(areReachable ? register.decide(proposal) : null);
  }
}
