package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Roster;

/**
 * Takes this node out of the consensus group during a graceful shutdown.
 *
 * <p>A leader hands over to a follower. A follower asks the leader to remove it from the in-sync
 * set. It keeps sending ACKs until then, so that writes need not wait for a timeout.
 *
 * <p>The last remaining member records its final commit offset with the voters. They can then
 * detect if that node later returns with an older disk.
 *
 * <p>Finally the node reports its stop, because a new node may be replacing it ({@link Roster}).
 */
final class Departure {
  private enum Step {
    NEW,
    WAITING,
    RECORDING,
    REPORTING,
    OVER
  }

  private final Member member;
  private final String node;
  private final Host host;
  private final long deadline;
  private Step step = Step.NEW;

  Departure(Member member, String node, Host host, long deadline) {
    this.member = member;
    this.node = node;
    this.host = host;
    this.deadline = deadline;
  }

  boolean isOver() {
    return step == Step.OVER;
  }

  /**
   * Called when no other node waits for this one. A resigning leader calls this once its successor
   * has replied.
   */
  void left() {
    if (step != Step.REPORTING && !isOver()) {
      step = Step.REPORTING;
      member.report(Roster.Event.STOPPED, node, _ -> end());
    }
  }

  private void end() {
    step = Step.OVER;
  }

  void tick(long now) {
    Group known = member.group();
    if (isOver() || known == null || now >= deadline) {
      end();
      return;
    }
    host.tickSoon();
    if (!member.isMemberOf(known)) {
      left();
    } else if (step == Step.NEW) {
      step = Step.WAITING;
      begin(known);
    } else if (step == Step.RECORDING && member.recordCommit()) {
      end();
    } else if (member.state() == Member.State.FOLLOWING) {
      member.pollSoon();
    }
  }

  private void begin(Group known) {
    if (member.state() == Member.State.FOLLOWING) {
      member.send(
          known.leader().address(),
          Message.Kind.LEAVING,
          known,
          verdict -> {
            if (verdict != Verdict.OK) {
              end();
            }
          });
    } else if (!member.handOver()) {
      step = Step.RECORDING;
    }
  }
}
