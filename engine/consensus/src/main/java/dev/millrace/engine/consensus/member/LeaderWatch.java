package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import java.util.concurrent.TimeUnit;

/** A follower's side of one epoch: whom it follows, and whether that leader is still there. */
final class LeaderWatch {
  private final Affiliation self;
  private final Host host;
  private final long timeout;

  /** Empty if the link must be made again. */
  private String address = "";

  private long epoch;
  private int priority;
  private long introducedInVersion;

  /** Since when the leader cannot be reached; -1 while it can. */
  private long lostSince = -1;

  /** Until then the leader's silence has a known and harmless cause. */
  private long excusedUntil;

  LeaderWatch(Affiliation self, Host host, long timeout) {
    this.self = self;
    this.host = host;
    this.timeout = timeout;
  }

  String address() {
    return address;
  }

  long epoch() {
    return epoch;
  }

  Message.Hello hello(Group told) {
    NodeIdentity identity = self.identity();
    return new Message.Hello(
        told.id(),
        told.epoch(),
        told.leader().node(),
        identity.node(),
        identity.incarnation(),
        host.address(),
        TimeUnit.NANOSECONDS.toMillis(timeout),
        identity.committed(),
        host.profile());
  }

  void follow(Group told) {
    Message.Hello hello = hello(told);
    address = told.leader().address();
    epoch = told.epoch();
    priority = hello.profile().priority();
    introducedInVersion = 0;
    reset();
    host.follow(address, hello);
  }

  /** Whether the link goes to this leader, and its greeting is still true. */
  boolean follows(Group told) {
    return told.epoch() == epoch
        && told.leader().address().equals(address)
        && host.profile().priority() == priority;
  }

  /** Makes {@link #follows} false, so that the next reply of the voters renews the link. */
  void forgetLink() {
    address = "";
  }

  /** Greets the other followers whenever they change, because one of them may lead next. */
  void introduce(Group known) {
    if (known.version() == introducedInVersion || !known.has(self.node())) {
      return;
    }
    introducedInVersion = known.version();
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
    excusedUntil = 0;
  }

  /** The leader has said that it runs a long command. */
  void excuse() {
    excusedUntil = host.nanos() + timeout;
  }

  boolean isLost() {
    return lostSince >= 0;
  }

  /** Updates {@link #isLost}; returns whether the leader was lost just now. */
  boolean check(long now) {
    long silence = host.silence();
    if ((silence >= 0 && silence < timeout) || now < excusedUntil) {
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
   * Whether the lost leader is to be replaced now.
   *
   * @param votersReplied when; without voters this node would desert a leader that waits for it
   * @param leaseEnd when the lease expires that this node has granted
   */
  boolean hasWaitedEnough(long now, long votersReplied, long leaseEnd) {
    return isLost()
        && votersReplied > lostSince
        && (host.silence() >= 0 || (now - lostSince >= timeout / 2 && now >= leaseEnd));
  }
}
