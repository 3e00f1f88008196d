package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;

/**
 * A graceful shutdown. A leader hands over. A follower asks to be dismissed while it still sends
 * ACKs, so that the other nodes need not wait for a timeout. The last member records its final
 * commit offset, so that the voters can detect an older copy of its disk.
 */
final class Departure {
  private enum Step {
    NEW,
    WAITING,
    RECORDING,
    OVER
  }

  private final Member member;
  private final Host host;
  private final long deadline;
  private Step step = Step.NEW;

  Departure(Member member, Host host, long deadline) {
    this.member = member;
    this.host = host;
    this.deadline = deadline;
  }

  boolean isOver() {
    return step == Step.OVER;
  }

  /** Ends the departure once the successor has replied, or if there is no successor. */
  void end() {
    step = Step.OVER;
  }

  void tick(long now) {
    Group known = member.group();
    if (isOver() || known == null || !member.isMemberOf(known) || now >= deadline) {
      end();
      return;
    }
    host.tickSoon();
    if (step == Step.NEW) {
      step = Step.WAITING;
      begin(known);
    } else if (step == Step.RECORDING && member.recordCommit()) {
      end();
    } else if (member.state() == Member.State.FOLLOWING) {
      member.lookSoon();
    }
  }

  private void begin(Group known) {
    if (member.state() == Member.State.FOLLOWING) {
      member.tell(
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
