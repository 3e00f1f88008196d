package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a node's requests to the voters: the number in flight, the next poll time and the last
 * reply time.
 *
 * <p>Owned by: executor thread.
 */
final class VoterRequests {
  private final Voters voters;
  private final Host host;
  private final long pollNanos;
  private final Consumer<Answer> onReply;
  private int inFlight;
  private long nextPoll;
  private long lastReply;

  /**
   * Creates the tracker, with the first poll due immediately.
   *
   * @param onReply receives every reply, before the request's own callback runs
   */
  VoterRequests(Voters voters, Host host, long pollNanos, Consumer<Answer> onReply) {
    this.voters = voters;
    this.host = host;
    this.pollNanos = pollNanos;
    this.onReply = onReply;
  }

  boolean isIdle() {
    return inFlight == 0;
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

  /** Reads the state of an existing group from any single voter. */
  void poll(String group, Runnable then) {
    inFlight++;
    voters.poll(
        group,
        answer -> {
          // Ignore a voter that does not know the group, because that voter is lagging.
          ended(answer == null || answer.group() == null ? null : answer);
          then.run();
        });
  }

  /** See {@link Voters#propose}. */
  void propose(Proposal proposal, Consumer<@Nullable Answer> then) {
    inFlight++;
    voters.propose(
        proposal,
        answer -> {
          ended(answer);
          then.accept(answer);
        });
  }

  private void ended(@Nullable Answer answer) {
    inFlight--;
    if (answer != null) {
      lastReply = host.nanos();
      onReply.accept(answer);
    }
  }
}
