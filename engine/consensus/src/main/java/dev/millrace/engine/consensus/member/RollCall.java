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
 * Prevents a restarted node from leading while another member may have more data.
 *
 * <p>A node cannot distinguish its disk from a recent snapshot of it, and the voters' commit offset
 * lags slightly. So until a leader has confirmed its data, it leads only after every other member
 * has reported an offset no greater than its own. If a member stays unreachable, the node leads
 * after a long wait. The voters record that, so that the absent member does not roll back
 * automatically.
 */
final class RollCall {
  private static final int PATIENCE_TIMEOUTS = 30;
  private static final long PATIENCE_MAX_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int POLLS_PER_TIMEOUT = 10;

  private enum Step {
    CALLING,
    /** The voters know that this node waits no longer. */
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

  /** The group as read through the Raft log; a single voter may still have the erased reports. */
  private @Nullable Group latest;

  RollCall(String name, Affiliation self, Host host, long timeout) {
    this.name = name;
    this.self = self;
    this.host = host;
    this.timeout = timeout;
    epochAtStart = self.identity().epoch();
  }

  /** Records that this node has every acknowledged write, or will have before it is readmitted. */
  void confirm() {
    step = Step.CONFIRMED;
  }

  /** Whether another member may have acknowledged writes that this node lacks. */
  boolean isNeeded(Group known) {
    return step != Step.CONFIRMED && known.members().size() > 1;
  }

  /** Asks the leader that this node follows to confirm its data. */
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
   * The offset to report. It is capped for a disk from an earlier epoch, whose tail may have been
   * rolled back since.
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

  /** The next proposal of a roll call that is not over; null while it waits. */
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
    // A member with more data is running a roll call too, which must end first.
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
