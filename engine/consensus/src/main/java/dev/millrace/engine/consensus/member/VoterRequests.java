package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member's requests to the voters: which are open, when the next poll is due, and when the voters
 * last replied.
 *
 * <p>Owned by: executor thread.
 */
final class VoterRequests {
  private final Voters voters;
  private final Host host;
  private final long pollNanos;
  private final Consumer<Answer> heard;
  private int open;
  private long nextPoll;
  private long lastReply;

  /**
   * The first poll is due at once.
   *
   * @param heard gets every reply, before the callback of its request
   */
  VoterRequests(Voters voters, Host host, long pollNanos, Consumer<Answer> heard) {
    this.voters = voters;
    this.host = host;
    this.pollNanos = pollNanos;
    this.heard = heard;
  }

  boolean isIdle() {
    return open == 0;
  }

  /** The {@link Host#nanos} time of the voters' last reply; 0 if there was none. */
  long lastReply() {
    return lastReply;
  }

  /** Whether a poll is due; if so, the next interval begins. */
  boolean takePoll(long now) {
    boolean isDue = now >= nextPoll;
    if (isDue) {
      nextPoll = now + pollNanos;
    }
    return isDue;
  }

  void pollSoon() {
    nextPoll = 0;
  }

  /** Asks any one voter about a group that exists. */
  void look(String group, Runnable then) {
    open++;
    voters.look(
        group,
        answer -> {
          // A voter that does not know the group lags behind the others.
          ended(answer == null || answer.group() == null ? null : answer);
          then.run();
        });
  }

  /** See {@link Voters#propose}. */
  void propose(Proposal proposal, Consumer<@Nullable Answer> then) {
    open++;
    voters.propose(
        proposal,
        answer -> {
          ended(answer);
          then.accept(answer);
        });
  }

  private void ended(@Nullable Answer answer) {
    open--;
    if (answer != null) {
      lastReply = host.nanos();
      heard.accept(answer);
    }
  }
}
