package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import org.jspecify.annotations.Nullable;

/**
 * Carries out an operator's request to make this node the leader. If this node is in sync, it asks
 * the leader to hand over, and starts an election if the leader does not reply. Neither way loses a
 * write. If this node is not in sync, the operator must use FORCE.
 */
public final class Takeover {
  /** Whether the operator accepts data loss. */
  public enum Mode {
    /** No acknowledged write may be lost. */
    SAFE,
    /** Acknowledged writes that this node lacks may be lost. */
    FORCE
  }

  /**
   * How a takeover has ended.
   *
   * @param text the status reply if this node leads, otherwise the error
   */
  public record Outcome(boolean leads, String text) {}

  /** A callback that receives the takeover's outcome exactly once. */
  @FunctionalInterface
  public interface Listener {
    /** Called when the takeover has succeeded or failed. */
    void ended(Outcome outcome);
  }

  private enum Step {
    NEW,
    ASKING,
    WAITING,
    OVER
  }

  private final Member member;
  private final Host host;
  private final Mode mode;
  private final long deadline;
  private final Listener listener;
  private Step step = Step.NEW;
  private String success = "OK";

  Takeover(Member member, Host host, Mode mode, long deadline, Listener listener) {
    this.member = member;
    this.host = host;
    this.mode = mode;
    this.deadline = deadline;
    this.listener = listener;
  }

  boolean isOver() {
    return step == Step.OVER;
  }

  void tick(long now) {
    if (step == Step.NEW) {
      step = Step.ASKING;
      member.askQuorum(this::decide);
    } else if (step == Step.WAITING && member.state() == Member.State.LEADING) {
      end(true, success);
    } else if (now >= deadline) {
      end(false, "TRYAGAIN This node has not become the leader in time; see MILLRACE CONSENSUS");
    }
  }

  private void decide(@Nullable Answer answer) {
    if (isOver()) {
      return;
    }
    step = Step.WAITING;
    host.tickSoon();
    Group group = answer == null ? null : answer.group();
    if (answer == null) {
      end(false, "TRYAGAIN No quorum of voters is reachable; nothing was changed");
    } else if (group != null && member.isElected(group)) {
      // This node already leads, or will once the last lease has expired.
      return;
    } else if (member.hasBadDisk()) {
      end(false, "ERR This node cannot lead because its disk takes no writes");
    } else if (group != null && group.equals(member.group()) && member.mayLead(group)) {
      askLeader(group);
    } else {
      refuseOrForce(group);
    }
  }

  private void refuseOrForce(@Nullable Group group) {
    if (mode == Mode.SAFE) {
      end(
          false,
          "ERR "
              + obstacle(group)
              + ", so a takeover could lose acknowledged writes. TAKEOVER FORCE accepts that");
    } else if (!host.mayBePromoted() && !host.hasFailedCommand()) {
      end(false, "TRYAGAIN This node is replacing its dataset and has no complete one");
    } else {
      success = "OK " + loss(group);
      host.warn("Forced takeover: " + loss(group));
      member.force(group);
    }
  }

  private void askLeader(Group group) {
    member.send(
        group.leader().address(),
        Message.Kind.HAND_OVER,
        group,
        verdict -> {
          if (verdict == Verdict.DECLINED) {
            end(false, "TRYAGAIN The leader declined: " + verdict.reason());
          } else if (verdict != Verdict.OK && !isOver()) {
            if (member.needsRollCall(group)) {
              refuseOrForce(group);
            } else {
              member.standAtOnce(group.epoch());
            }
          }
        });
  }

  private String obstacle(@Nullable Group group) {
    if (group == null) {
      return "The voters do not know this group and cannot tell which node has the most data";
    }
    if (member.isMemberOf(group) && host.end() < group.committed()) {
      return "This node's data is older than the commit offset that the voters have recorded";
    }
    if (host.hasFailedCommand()) {
      return "A command of the leader has failed on this node";
    }
    if (member.mayLead(group) && member.needsRollCall(group)) {
      return "This node has restarted and cannot tell yet whether another in-sync replica has more";
    }
    return "This node is not an in-sync replica of " + group.leader().address() + " (yet)";
  }

  private String loss(@Nullable Group group) {
    String kept = "leading from offset " + host.end() + "; ";
    if (group == null) {
      return kept + "any later writes that other nodes have are discarded";
    }
    String recorded = " (committed up to offset " + group.committed() + " at least)";
    return kept
        + "all writes of "
        + String.join(", ", group.members().values())
        + recorded
        + " that this node lacks are discarded";
  }

  private void end(boolean leads, String text) {
    if (!isOver()) {
      step = Step.OVER;
      listener.ended(new Outcome(leads, text));
    }
  }
}
