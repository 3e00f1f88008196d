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
 * cannot tell either, because their commit offset lags slightly. So unless a leader has confirmed
 * its data, the node asks all other members for their offsets (a roll call). It leads only if none
 * is ahead.
 *
 * <p>If a member stays unreachable, the node leads after a long wait. The voters record the absent
 * member, so that it does not roll back automatically when it returns.
 */
final class RollCall {
  private static final int PATIENCE_TIMEOUTS = 30;
  private static final long PATIENCE_MAX_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int POLLS_PER_TIMEOUT = 10;

  private enum Step {
    CALLING,
    /** This node has told the voters that it stopped waiting for the other members. */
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
  private long since;
  private long nextPoll;
  private final Set<String> called = new HashSet<>();

  /**
   * The group as read through the Raft log. A single voter could still return outdated offset
   * reports.
   */
  private @Nullable Group latest;

  RollCall(String name, Affiliation self, Host host, long timeout) {
    this.name = name;
    this.self = self;
    this.host = host;
    this.timeout = timeout;
    epochAtStart = self.identity().epoch();
  }

  /** Ends the check: this node has every acknowledged write, or must catch up anyway to rejoin. */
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
          if (verdict == Verdict.OK || verdict == Verdict.UNSUPPORTED) {
            confirm();
          }
        });
  }

  /**
   * Returns the offset to report to the voters. Data from an earlier epoch is capped at the commit
   * offset, because the group may have rolled back the rest.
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
      since = now;
      step = Step.CALLING;
      called.clear();
      latest = null;
    }
    for (String other : others(known)) {
      if (!called.contains(other)) {
        // Erase the member's earlier report in this epoch, which is stale.
        return new Proposal.Stand(name, known.id(), epoch, other, Group.UNREPORTED);
      }
    }
    if (now < nextPoll) {
      return null;
    }
    nextPoll = now + timeout / POLLS_PER_TIMEOUT;
    return hasTimedOut(known, now)
        ? new Proposal.Bypass(name, known.id(), epoch, self.node(), offset(known))
        : new Proposal.Stand(name, known.id(), epoch, self.node(), offset(known));
  }

  private boolean hasTimedOut(Group known, long now) {
    List<String> awaited = awaited(known);
    List<String> addresses = awaited.stream().map(node -> known.members().get(node)).toList();
    // Wait twice as long if another member has more data, so that its own wait ends first.
    boolean isBehind = awaited.stream().anyMatch(other -> known.reported(other) > offset(known));
    long patience = Math.min(PATIENCE_TIMEOUTS * timeout, PATIENCE_MAX_NANOS) * (isBehind ? 2 : 1);
    if (now - since >= patience) {
      self.warn(
          "Standing for election without the in-sync replicas "
              + addresses
              + ". If they have writes that this node lacks, they will keep them and not follow");
      return true;
    }
    if (now - since >= 2 * timeout) {
      self.warn(
          "This node has restarted and waits up to "
              + TimeUnit.NANOSECONDS.toSeconds(patience)
              + " s for the in-sync replicas "
              + addresses
              + ", which may have newer data. If they are lost, MILLRACE CONSENSUS TAKEOVER FORCE"
              + " ends the wait");
    }
    return false;
  }

  /** Handles the voters' reply to one of this node's proposals. */
  void answered(Proposal proposal, @Nullable Answer answer) {
    Group told = answer == null ? null : answer.group();
    if (told == null || told.epoch() != epoch || step != Step.CALLING) {
      return;
    }
    latest = told;
    if (proposal instanceof Proposal.Bypass) {
      step = Step.BYPASSING;
    } else if (proposal instanceof Proposal.Stand stand && stand.offset() == Group.UNREPORTED) {
      called.add(stand.node());
    }
  }

  private List<String> awaited(Group known) {
    Group told = latest;
    return told == null || !called.containsAll(others(known))
        ? others(known)
        : told.mayHaveMore(self.node(), offset(known));
  }

  private List<String> others(Group known) {
    return known.members().keySet().stream().filter(node -> !node.equals(self.node())).toList();
  }
}
