package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Receives other nodes' messages and records them for the next tick of the {@link Member}. This
 * class never changes the node's role, because messages arrive in the middle of an executor loop
 * iteration.
 */
public final class Peers {
  private final Member member;
  private final Affiliation self;
  private final Host host;
  private final LeaderWatch watch;
  private final Profiles profiles = new Profiles();
  private long resignedEpoch;
  private long electedEpoch;

  Peers(Member member, Affiliation self, Host host, LeaderWatch watch) {
    this.member = member;
    this.self = self;
    this.host = host;
    this.watch = watch;
  }

  public Profiles profiles() {
    return profiles;
  }

  /** The profiles of the followers that must acknowledge this leader's writes, keyed by address. */
  public Map<String, Profile> awaited() {
    Leadership leadership = member.leadership();
    return leadership == null ? Map.of() : leadership.inSync().awaited();
  }

  /** Handles a message from another node and returns the reply. */
  public Verdict receive(Message message) {
    Group known = member.group();
    if (known == null || !known.id().equals(message.groupId())) {
      return Verdict.NOT_LEADER;
    }
    if (message instanceof Message.Hello hello) {
      if (hello.node().equals(self.node())) {
        return member.isElected(known) ? Verdict.DUPLICATE : Verdict.NOT_LEADER;
      }
      profiles.put(hello.node(), hello.profile());
    }
    Leadership leadership = member.leadership();
    boolean isCurrent = message.epoch() == known.epoch();
    Message.Kind kind = message instanceof Message.Notice notice ? notice.kind() : null;
    if (kind == Message.Kind.ELECTED) {
      electedEpoch = message.epoch();
    } else if (kind == Message.Kind.RESIGNED) {
      resignedEpoch = message.epoch();
    } else if (kind == Message.Kind.BUSY && isCurrent && leadership == null) {
      watch.markBusy();
      member.reads().extendDeadline();
    } else {
      return leadership != null && isCurrent ? leadership.receive(message) : Verdict.NOT_LEADER;
    }
    host.tickSoon();
    return Verdict.OK;
  }

  /**
   * Whether the leader must delay its confirmation of a follower's reads, because they may have
   * seen writes that are not committed yet.
   */
  public boolean mustCommitFirst(Message.Reads reads, Verdict verdict) {
    return (verdict == Verdict.OK || verdict == Verdict.LEASED) && member.committed() < reads.to();
  }

  /** Called when the leader has accepted this node's handshake. */
  public void accepted() {
    watch.accepted();
  }

  /** Called when a follower has sent an ACK. */
  public void acknowledged() {
    Leadership leadership = member.leadership();
    if (leadership != null) {
      leadership.inSync().acknowledged(host.nanos());
    }
  }

  /**
   * Returns the "still alive" messages to send while this node runs a long command, keyed by
   * recipient address. A leader sends them to its in-sync replicas, and a replica to its leader.
   */
  public Map<String, Message> busyNotices() {
    Group known = member.group();
    Map<String, Message> notices = new TreeMap<>();
    if (known != null && known.has(self.node())) {
      // Every follower needs long to apply a large write, so that is not held against this one.
      Message notice =
          member.state() == Member.State.FOLLOWING && watch.isLargeWriteNext()
              ? new Message.Progress(known.id(), known.epoch(), self.node())
              : new Message.Notice(Message.Kind.BUSY, known.id(), known.epoch(), self.node());
      List<String> to =
          member.isLeader()
              ? List.copyOf(known.members().values())
              : List.of(known.leader().address());
      to.forEach(address -> notices.put(address, notice));
      notices.remove(known.members().get(self.node()));
    }
    return notices;
  }

  /** Extends the followers' deadlines by the time that this leader was busy. */
  public void wasBusy(long nanos) {
    Leadership leadership = member.leadership();
    if (leadership != null) {
      leadership.inSync().wasBusy(nanos, host.nanos());
    }
  }

  /** Whether the leader of the group's current epoch has resigned in favor of this node. */
  boolean hasResigned(Group known) {
    return known.epoch() == resignedEpoch;
  }

  void forgetResignation() {
    resignedEpoch = 0;
  }

  /** Whether a node has announced its election for a later epoch. */
  boolean knowsLaterLeader(Group known) {
    return electedEpoch > known.epoch();
  }

  void forgetLaterLeader() {
    electedEpoch = 0;
  }
}
