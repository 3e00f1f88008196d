package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import java.util.concurrent.TimeUnit;

/**
 * Tracks which leader this follower replicates from in the current epoch, and detects its failure.
 */
final class LeaderWatch {
  private final Affiliation self;
  private final Host host;
  private final long timeout;
  private final ProgressWatch progress;

  /** The leader's address; empty if the replication link must be reopened. */
  private String address = "";

  private long epoch;
  private int priority;
  private String zone = "";
  private long profileSentInVersion;

  /** When the leader became unreachable; -1 while it is reachable. */
  private long lostSince = -1;

  /** Until this time, the leader's silence is tolerated because either node is busy. */
  private long busyUntil;

  /** Until this time, the link may still be in its handshake; 0 if no handshake was accepted. */
  private long connectingUntil;

  LeaderWatch(Affiliation self, Host host, long timeout) {
    this.self = self;
    this.host = host;
    this.timeout = timeout;
    progress = new ProgressWatch(host);
  }

  String address() {
    return address;
  }

  long epoch() {
    return epoch;
  }

  Message.Hello hello(Group group) {
    NodeIdentity identity = self.identity();
    return new Message.Hello(
        group.id(),
        group.epoch(),
        group.leader().node(),
        identity.node(),
        identity.incarnation(),
        host.address(),
        TimeUnit.NANOSECONDS.toMillis(timeout),
        identity.committed(),
        host.profile());
  }

  void follow(Group group) {
    Message.Hello hello = hello(group);
    address = group.leader().address();
    epoch = group.epoch();
    priority = hello.profile().priority();
    zone = hello.profile().zone();
    profileSentInVersion = 0;
    reset();
    host.follow(address, hello);
  }

  /**
   * Whether the link goes to the group's leader, and the handshake's epoch, priority and zone are
   * still current.
   */
  boolean follows(Group group) {
    return group.epoch() == epoch
        && group.leader().address().equals(address)
        && host.profile().priority() == priority
        && host.profile().zone().equals(zone);
  }

  /**
   * Makes this follower reconnect to the leader after the next reply from the voters. Until then,
   * {@link #follows} returns false.
   */
  void forgetLink() {
    address = "";
  }

  /**
   * Sends this node's profile to the other followers after each membership change, because any of
   * them may lead next.
   */
  void sendProfile(Group known) {
    if (known.version() == profileSentInVersion || !known.has(self.node())) {
      return;
    }
    profileSentInVersion = known.version();
    Message.Hello hello = hello(known);
    known
        .members()
        .forEach((node, at) -> {
          if (!node.equals(self.node()) && !node.equals(known.leader().node())) {
            host.send(at, hello, _ -> {});
          }
        });
  }

  void reset() {
    lostSince = -1;
    busyUntil = 0;
    connectingUntil = 0;
  }

  /**
   * Tolerates silence for another timeout, because the leader has reported a long-running command.
   */
  void markBusy() {
    busyUntil = host.nanos() + timeout;
  }

  /** Whether a long command that begins now is taken for a large write of the leader's. */
  boolean isLargeWriteNext() {
    return progress.isLargeWriteNext();
  }

  /** Tells the leader if this node is getting on with a large write; returns whether it is. */
  boolean reportProgress(Group known, long now) {
    ProgressWatch.Step step = progress.check(now);
    boolean hasMoved = step == ProgressWatch.Step.RECEIVING || step == ProgressWatch.Step.WRITING;
    if (!hasMoved || !known.has(self.node())) {
      return false;
    }
    if (step == ProgressWatch.Step.WRITING && host.received() > host.end()) {
      // The link is not read while commands wait for the disk, which is not the leader's silence.
      markBusy();
    }
    host.send(
        known.leader().address(), new Message.Progress(known.id(), epoch, self.node()), _ -> {});
    return true;
  }

  /**
   * Called when the leader has accepted this node. A dozen more round trips follow, during which a
   * distant follower must not replace the leader. The delay is granted once, in case the link never
   * comes up.
   */
  void accepted() {
    if (connectingUntil == 0) {
      connectingUntil = host.nanos() + timeout;
    }
  }

  boolean isLost() {
    return lostSince >= 0;
  }

  /** Updates {@link #isLost}; returns whether the leader was lost just now. */
  boolean check(long now) {
    long silence = host.leaderIdleNanos();
    if ((silence >= 0 && silence < timeout) || now < busyUntil) {
      connectingUntil = 0;
      lostSince = -1;
    } else if (lostSince < 0) {
      lostSince = now;
      return true;
    } else if (priority == 0 && now - lostSince >= 3 * timeout) {
      self.warn(
          "The leader "
              + address
              + " is lost, and replica-priority 0 keeps this node from replacing it. If no other node can, run MILLRACE CONSENSUS TAKEOVER here");
    }
    return false;
  }

  /**
   * Whether it is time to replace the unreachable leader. Returns false while the voters are
   * unreachable too, because the leader may then be alive and waiting for this node.
   *
   * @param votersReplied the time of the voters' last reply
   * @param leaseEnd the expiry time of the lease that this node granted
   */
  boolean hasWaitedEnough(long now, long votersReplied, long leaseEnd) {
    return isLost()
        && now >= connectingUntil
        && votersReplied > lostSince
        && (host.leaderIdleNanos() >= 0 || (now - lostSince >= timeout / 2 && now >= leaseEnd));
  }
}
