package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a restarted node from leading while another in-sync replica may have more data.
 *
 * <p>A restarted node cannot tell whether its disk was restored from a recent snapshot. The voters
 * cannot tell either, because the commit offset that they store is slightly behind. So the node
 * asks all other members for their offsets (a roll call), and leads only if none is ahead. It skips
 * this if a leader has confirmed that the node has every acknowledged write.
 *
 * <p>If a member stays unreachable, the node leads after a long wait. The voters record which
 * member was absent. When that member returns, it keeps any extra writes instead of rolling back.
 */
final class RollCall {
  private static final int WAIT_TIMEOUTS = 30;
  private static final long TIMEOUT_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int POLLS_PER_TIMEOUT = 10;

  private enum Step {
    CALLING,
    /**
     * This node has timed out waiting for the other members' offsets. It has told the voters that
     * it stands for election anyway.
     */
    BYPASSING,
    /** This node's disk is known to be up to date. */
    CONFIRMED
  }

  private final String name;
  private final Affiliation self;
  private final Host host;
  private final long timeout;
  private final long epochAtStart;

  private Step step = Step.CALLING;
  private boolean isAskingLeader;

  // The state of the current epoch's roll call.
  private long epoch;
  private long lastAnswer;
  private long nextPoll;
  private final Set<String> called = new HashSet<>();

  /** Leaves out the time in which the voters did not reply, because no member could report then. */
  private long waited;

  /**
   * The group's state, as returned for this node's latest proposal. That state went through the
   * Raft log, so it is up to date. The result of a poll is never stored here, because it comes from
   * a single voter and may have outdated offsets.
   */
  private @Nullable Group latest;

  RollCall(String name, Affiliation self, Host host, long timeout) {
    this.name = name;
    this.self = self;
    this.host = host;
    this.timeout = Math.min(timeout, TIMEOUT_MAX_NANOS);
    epochAtStart = self.identity().epoch();
  }

  /**
   * Records that this node need not ask for the other members' offsets before an election.
   *
   * <p>Call this if the node is known to have every acknowledged write. Also call it if the node is
   * outside the in-sync set, because it must then catch up before it can be elected.
   */
  void confirm() {
    step = Step.CONFIRMED;
  }

  /** Whether this node may be missing acknowledged writes that another member has. */
  boolean isNeeded(Group known) {
    return step != Step.CONFIRMED && known.members().size() > 1;
  }

  /** Asks the current leader to confirm that this node has every acknowledged write. */
  void askLeader(Group known) {
    if (step == Step.CONFIRMED || isAskingLeader) {
      return;
    }
    isAskingLeader = true;
    host.send(
        known.leader().address(),
        new Message.Notice(Message.Kind.CONFIRM, known.id(), known.epoch(), self.node()),
        verdict -> {
          isAskingLeader = false;
          if (verdict == Verdict.OK) {
            confirm();
          }
        });
  }

  /**
   * Returns the offset to report to the voters, normally the end of the replication stream.
   *
   * <p>A restarted node that has missed an election reports no more than the commit offset. The
   * other nodes may have rolled back the writes after that offset.
   */
  long offset(Group known) {
    boolean isOld = isNeeded(known) && epochAtStart < known.epoch();
    return isOld ? Math.min(host.end(), known.committed()) : host.end();
  }

  /** Whether this node may ask to be elected. */
  boolean isOver(Group known) {
    return !isNeeded(known)
        || (epoch == known.epoch() && (step == Step.BYPASSING || awaited(known).isEmpty()));
  }

  /** Returns the next proposal needed to collect the members' offsets, or null while waiting. */
  @Nullable Proposal next(Group known, long now) {
    if (epoch != known.epoch()) {
      epoch = known.epoch();
      lastAnswer = now;
      waited = 0;
      step = Step.CALLING;
      called.clear();
      latest = null;
    }
    for (String other : others(known)) {
      if (!called.contains(other)) {
        // Erase the offset that the voters have for this member, which may be stale. The member
        // notices that and reports its offset again.
        return new Proposal.Stand(name, known.id(), epoch, other, Group.UNREPORTED);
      }
    }
    if (now < nextPoll) {
      return null;
    }
    nextPoll = now + timeout / POLLS_PER_TIMEOUT;
    return hasTimedOut(known)
        ? new Proposal.Bypass(name, known.id(), epoch, self.node(), offset(known))
        : new Proposal.Stand(name, known.id(), epoch, self.node(), offset(known));
  }

  private boolean hasTimedOut(Group known) {
    List<String> awaited = awaited(known);
    List<String> addresses = awaited.stream().map(node -> known.members().get(node)).toList();
    // If another member has more data, double this node's timeout, so that the other member stands
    // for election first.
    boolean isBehind = awaited.stream().anyMatch(other -> known.reported(other) > offset(known));
    long waitNanos = WAIT_TIMEOUTS * timeout * (isBehind ? 2 : 1);
    if (waited >= waitNanos) {
      self.warn(
          "Standing for election without the in-sync replicas "
              + addresses
              + ". If they have writes that this node lacks, they will keep them and not follow");
      return true;
    }
    if (waited >= 2 * timeout) {
      self.warn(
          "This node has restarted and waits up to "
              + TimeUnit.NANOSECONDS.toSeconds(waitNanos)
              + " s for the in-sync replicas "
              + addresses
              + ", which may have newer data. If they are lost, MILLRACE CONSENSUS TAKEOVER FORCE"
              + " ends the wait");
    }
    return false;
  }

  /** Handles the voters' reply to one of this node's proposals. */
  void answered(Proposal proposal, @Nullable Answer answer) {
    Group group = answer == null ? null : answer.group();
    if (group == null || group.epoch() != epoch || step != Step.CALLING) {
      return;
    }
    latest = group;
    long now = host.nanos();
    waited += Math.min(now - lastAnswer, timeout);
    lastAnswer = now;
    if (proposal instanceof Proposal.Bypass) {
      step = Step.BYPASSING;
    } else if (proposal instanceof Proposal.Stand stand && stand.offset() == Group.UNREPORTED) {
      called.add(stand.node());
    }
  }

  private List<String> awaited(Group known) {
    Group group = latest;
    return group == null || !called.containsAll(others(known))
        ? others(known)
        : group.mayHaveMore(self.node(), offset(known));
  }

  private List<String> others(Group known) {
    return known.members().keySet().stream().filter(node -> !node.equals(self.node())).toList();
  }
}
