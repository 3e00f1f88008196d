package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that a leader waits for before it acknowledges anything.
 *
 * <p>A node is waited for before the voters know it as a member, and until they no longer do. So
 * any node that may lead next has every acknowledged write.
 *
 * <p>The leader regularly puts a request for an ACK, a mark, into the stream. A follower that has
 * fsynced a mark grants a lease from the time of that mark, of the length it announced. Without the
 * lease of every member another node may lead by now, and a read here may be stale. A follower
 * whose disk stalls renews no lease, and is dismissed like one that is down.
 *
 * <p>A follower that is only slow ({@link FollowerPace}) or busy is dismissed if it is dispensable:
 * a majority of the nodes and {@code min-replicas-to-write} remain.
 */
class InSync {
  /** Nothing may be acknowledged. */
  static final long NOTHING = CommitOffset.NOTHING;

  private static final int MARKS = 8;
  private static final int MARKS_PER_LEASE = 4;

  /**
   * How long a member may take to become this node's replica in a new cluster, or after an
   * election.
   */
  private static final long JOIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Why a follower is dismissed. */
  private enum Fault {
    NONE,
    LEAVING,
    SILENT,
    BUSY,
    SLOW,
    OUTSIDE_SHARD
  }

  /** One that is waited for. */
  private static final class Peer {
    final String node;
    String address;

    /** When its last lease began, or when the leader began to wait for it. */
    long since;

    @Nullable Follower follower;

    /** The version with which it was last proposed as a member; 0 when it never was. */
    long proposedAt;

    boolean isMember;

    /** Every acknowledged write that it had not fsynced lies before this offset. */
    long floor;

    /** When it last said that it runs a long command. */
    long busyAt = Long.MIN_VALUE / 2;

    /** When the cluster last knew it as this leader's replica. */
    long inShardAt;

    /** When it was last given a read lease. */
    long leasedAt = Long.MIN_VALUE / 2;

    /** Why it was last to be dismissed. It is never reset: the voters may grant a proposal late. */
    Fault fault = Fault.NONE;

    Peer(String node, String address, long since) {
      this.node = node;
      this.address = address;
      this.since = since;
      inShardAt = since;
    }
  }

  private final Host host;
  private final long timeout;
  private final Profiles profiles;
  private final FollowerPace pace = new FollowerPace();
  private final List<Peer> peers = new ArrayList<>();

  /** The most nodes that the group has had at a time in this epoch, with this one. */
  private int nodes;

  // When followers were asked how far they are, and up to where the stream went with that.
  private final long[] markOffsets = new long[MARKS];
  private final long[] markNanos = new long[MARKS];
  private int marks;

  /** Connections of nodes that are about to stop. */
  private final List<Follower> leaving = new ArrayList<>();

  /** Earlier leaders may have acknowledged anything up to here. */
  private final long beginning;

  private long committed;

  /** Those of a group that this node leads from now on. */
  InSync(Host host, long timeout, Group group, Profiles profiles) {
    this.profiles = profiles;
    nodes = group.members().size();
    this.host = host;
    this.timeout = timeout;
    beginning = host.end();
    for (Map.Entry<String, String> member : group.members().entrySet()) {
      if (!member.getKey().equals(group.leader().node())) {
        Peer inherited = new Peer(member.getKey(), member.getValue(), host.nanos());
        inherited.isMember = true;
        inherited.proposedAt = group.version();
        host.note("Keeping in-sync replica " + inherited.address + " from the previous epoch");
        peers.add(inherited);
      }
    }
  }

  /** Up to where all have the stream on their disks; {@link #NOTHING} without all leases. */
  long committed(long now) {
    long least = host.durable();
    for (int i = 0; i < peers.size(); i++) {
      Peer peer = peers.get(i);
      Follower follower = peer.follower;
      if (follower == null || !holdsLease(follower, now)) {
        return NOTHING;
      }
      least = Math.min(least, follower.durable());
    }
    committed = Math.max(committed, least);
    return committed;
  }

  /** How many members there are besides this node. */
  int copies() {
    int count = 0;
    for (int i = 0; i < peers.size(); i++) {
      count += peers.get(i).isMember ? 1 : 0;
    }
    return count;
  }

  /** Whether a mark is due, by the shortest lease of these followers. */
  boolean isTimeToAsk(List<Follower> followers, long now) {
    long age = marks == 0 ? Long.MAX_VALUE : now - markNanos[(marks - 1) % MARKS];
    return followers.stream().anyMatch(follower -> age >= lease(follower) / MARKS_PER_LEASE);
  }

  /** The length of a follower's lease: what it grants, and no more than this node's timeout. */
  long lease(@Nullable Follower follower) {
    Message.Hello hello = follower == null ? null : follower.hello();
    return hello == null
        ? timeout
        : Math.min(timeout, TimeUnit.MILLISECONDS.toNanos(hello.leaseMillis()));
  }

  /** How far a follower has confirmed the marks. */
  long confirmed(Follower follower) {
    return Math.min(follower.applied(), follower.durable());
  }

  /** A mark was put into the stream, which ends at {@code offset} with it. */
  void asked(long offset, long now) {
    int slot = marks % MARKS;
    markOffsets[slot] = offset;
    markNanos[slot] = now;
    marks++;
  }

  /** Whether a follower has confirmed a mark that is younger than its lease. */
  boolean holdsLease(Follower follower, long now) {
    long start = leaseStart(follower);
    return start >= 0 && now - start < lease(follower);
  }

  /** The time of the newest mark that it has confirmed; -1 for none. */
  private long leaseStart(Follower follower) {
    long confirmed = confirmed(follower);
    for (int i = marks - 1; i >= Math.max(0, marks - MARKS); i--) {
      if (markOffsets[i % MARKS] <= confirmed) {
        return markNanos[i % MARKS];
      }
    }
    return -1;
  }

  /** Whether the followers' pace is to be probed, which is useless unless one can be spared. */
  boolean isTimeToProbe(List<Follower> followers, long now) {
    return followers.size() > needed() && pace.isProbeDue(now);
  }

  /** A request for an ACK was put into the stream, which ends at {@code offset} with it. */
  void probed(List<Follower> followers, long offset, long now) {
    pace.probe(followers, this::isMember, needed(), offset, now);
  }

  void acknowledged(long now) {
    pace.acknowledged(now);
  }

  private boolean isMember(String node) {
    Peer peer = find(node);
    return peer != null && peer.isMember;
  }

  /** How many followers must remain when one is dismissed that still works. */
  private int needed() {
    return Math.max(Math.max(1, nodes / 2), host.copiesWanted());
  }

  /** Whether enough other members work, and one of them is electable if that node is. */
  private boolean isDispensable(String node, long now) {
    List<Peer> others =
        peers.stream()
            .filter(peer -> peer.isMember && !peer.node.equals(node))
            .filter(peer -> !isSilent(peer, now) && !leaving.contains(peer.follower))
            .toList();
    return others.size() >= needed()
        && (!profiles.of(node).isElectable()
            || others.stream().anyMatch(peer -> profiles.of(peer.node).isElectable()));
  }

  /** That follower runs a long command. */
  void excuse(String node, long now) {
    Peer peer = find(node);
    if (peer != null) {
      peer.busyAt = now;
    }
  }

  /** This node was busy for so long, and has neither asked nor listened. */
  void wasBusy(long nanos, long now) {
    for (Peer peer : peers) {
      peer.since = Math.min(now, peer.since + nanos);
      peer.busyAt = Math.min(now, peer.busyAt + nanos);
    }
  }

  /** Whether that follower had every acknowledged write when it ran its reads. */
  boolean hadAllAt(Message.Reads reads) {
    Peer peer = find(reads.node());
    return peer != null
        && incarnation(peer.follower) == reads.incarnation()
        && reads.from() >= peer.floor;
  }

  /**
   * Promises not to dismiss a member for {@link FollowerReads#LEASE_NANOS}, if that can be kept.
   */
  boolean leaseForReads(String node, long now) {
    Peer peer = find(node);
    if (peer == null || !peer.isMember || peer.fault != Fault.NONE) {
      return false;
    }
    peer.leasedAt = now;
    return true;
  }

  boolean mayStillRead(long leasedAt, long now) {
    return now - leasedAt < Member.promise(FollowerReads.LEASE_NANOS);
  }

  private static long incarnation(@Nullable Follower follower) {
    Message.Hello hello = follower == null ? null : follower.hello();
    return hello == null ? -1 : hello.incarnation();
  }

  /** The profiles of the nodes that are waited for, by their addresses. */
  Map<String, Profile> awaited() {
    Map<String, Profile> byAddress = new TreeMap<>();
    peers.forEach(peer -> byAddress.put(peer.address, profiles.of(peer.node)));
    return byAddress;
  }

  /** Begins to wait for the followers that have caught up. */
  void look(List<Follower> followers, long now) {
    for (Follower follower : followers) {
      Peer peer = find(follower.node());
      if (peer != null) {
        connect(peer, follower);
      } else if (mayJoin(follower, now)) {
        Peer caughtUp = new Peer(follower.node(), follower.address(), now);
        connect(caughtUp, follower);
        peers.add(caughtUp);
      }
    }
    Stream<String> known =
        Stream.concat(
            peers.stream().map(peer -> peer.node), followers.stream().map(Follower::node));
    nodes = Math.max(nodes, 1 + (int) known.distinct().count());
    for (Peer peer : peers) {
      Follower follower = peer.follower;
      if (follower != null) {
        peer.since = Math.max(peer.since, leaseStart(follower));
        peer.inShardAt = host.isInShard(follower) ? now : peer.inShardAt;
      }
    }
    peers.removeIf(peer -> !peer.isMember && peer.proposedAt == 0 && isLost(peer, now));
    leaving.retainAll(followers);
  }

  private boolean mayJoin(Follower follower, long now) {
    return holdsLease(follower, now)
        && !leaving.contains(follower)
        && host.isInShard(follower)
        && !(pace.isBarred(follower.node(), now) && isDispensable(follower.node(), now));
  }

  private void connect(Peer peer, Follower follower) {
    // After a restart it may be on an older copy of its disk.
    if (peer.follower == null || incarnation(peer.follower) != incarnation(follower)) {
      peer.floor = Math.max(committed, beginning);
    }
    peer.follower = follower;
    peer.address = follower.address();
  }

  /** Has a node dismissed that is about to stop; false if it is not connected. */
  boolean release(String node) {
    Peer peer = find(node);
    Follower follower = peer == null ? null : peer.follower;
    if (follower != null && !leaving.contains(follower)) {
      leaving.add(follower);
    }
    return follower != null;
  }

  /** The member of that name, or with null the best electable one, if it could lead at once. */
  @Nullable Follower successor(@Nullable String node, long now) {
    Follower best = null;
    for (Peer peer : peers) {
      Follower follower = peer.follower;
      if (follower != null
          && peer.isMember
          && (node == null ? profiles.of(peer.node).isElectable() : node.equals(peer.node))
          && !isLost(peer, now)
          && (best == null || isBetter(follower, best))) {
        best = follower;
      }
    }
    return best;
  }

  private boolean isBetter(Follower one, Follower other) {
    int byRank = Long.compare(profiles.of(one.node()).rank(), profiles.of(other.node()).rank());
    return byRank < 0 || (byRank == 0 && one.durable() > other.durable());
  }

  /** Whether a member could be elected if this node resigned. */
  boolean hasElectableMember() {
    return peers.stream().anyMatch(peer -> peer.isMember && profiles.of(peer.node).isElectable());
  }

  /** Whether a node is waited for that is to be dismissed. */
  boolean hasLostPeer(long now) {
    return peers.stream().anyMatch(peer -> isLost(peer, now));
  }

  private @Nullable Peer find(String node) {
    for (Peer peer : peers) {
      if (peer.node.equals(node)) {
        return peer;
      }
    }
    return null;
  }

  private boolean isLost(Peer peer, long now) {
    return fault(peer, now) != Fault.NONE;
  }

  private Fault fault(Peer peer, long now) {
    if (leaving.contains(peer.follower)) {
      return Fault.LEAVING;
    }
    boolean isSilent = isSilent(peer, now);
    if (isSilent && now - peer.busyAt >= lease(peer.follower)) {
      return Fault.SILENT;
    }
    if (peer.follower != null
        && now - peer.inShardAt >= JOIN_NANOS
        && !host.isInShard(peer.follower)) {
      return Fault.OUTSIDE_SHARD;
    }
    boolean holdsUpWrites = isSilent || (peer.isMember && pace.isSlow(peer.node));
    if (!holdsUpWrites || !isDispensable(peer.node, now)) {
      return Fault.NONE;
    }
    return isSilent ? Fault.BUSY : Fault.SLOW;
  }

  private boolean isSilent(Peer peer, long now) {
    return silence(peer, now) >= lease(peer.follower);
  }

  private long silence(Peer peer, long now) {
    Follower follower = peer.follower;
    return now - (follower == null ? peer.since : Math.max(peer.since, leaseStart(follower)));
  }

  /** What is to be proposed to the voters; null for nothing. */
  @Nullable Proposal proposal(String name, Group group, Leader self, long now) {
    for (Peer peer : peers) {
      if (isLost(peer, now)) {
        peer.fault = fault(peer, now);
        if (mayStillRead(peer.leasedAt, now)) {
          host.tickSoon();
          return null;
        }
        return new Proposal.Dismiss(name, group.id(), group.version(), self, peer.node);
      }
    }
    for (Peer peer : peers) {
      Follower follower = peer.follower;
      if (!peer.isMember && follower != null && hasAll(follower)) {
        peer.proposedAt = group.version();
        return new Proposal.Admit(
            name, group.id(), group.version(), self, peer.node, follower.address());
      }
    }
    return null;
  }

  /** Whether a node may be a member: it has fsynced every acknowledged write. */
  boolean hasAll(Follower follower) {
    return follower.durable() >= Math.max(committed, beginning);
  }

  /** The voters have reported the members. */
  void learn(Group group) {
    for (Peer peer : peers) {
      boolean wasMember = peer.isMember;
      peer.isMember = group.has(peer.node);
      if (peer.isMember && !wasMember) {
        pace.admitted(peer.node);
        host.note(change("Admitted", peer, "it has caught up", group));
      } else if (wasMember && !peer.isMember) {
        dismissed(peer, group);
      }
    }
    // What was proposed with an earlier version is never granted any more.
    peers.removeIf(
        peer -> !peer.isMember && peer.proposedAt != 0 && peer.proposedAt < group.version());
  }

  private void dismissed(Peer peer, Group group) {
    String reason =
        switch (peer.fault) {
          case LEAVING -> "it is shutting down";
          case OUTSIDE_SHARD -> "the cluster does not know it as a replica of this node";
          case BUSY -> "it has not replied since it began a long command";
          case SLOW -> pace.describe(peer.node);
          case NONE, SILENT ->
              "it has confirmed no fsync for "
                  + TimeUnit.NANOSECONDS.toMillis(lease(peer.follower))
                  + " ms; it is down or unreachable, or its disk is full or stalled";
        };
    if (peer.fault == Fault.SLOW) {
      pace.dismissed(peer.node, host.nanos());
    }
    if (peer.fault == Fault.LEAVING) {
      host.note(change("Dismissed", peer, reason, group));
    } else {
      host.warn(change("Dismissed", peer, reason, group));
    }
  }

  private static String change(String what, Peer peer, String reason, Group group) {
    return "%s in-sync replica %s: %s. In-sync replicas now: %d"
        .formatted(what, peer.address, reason, group.members().size() - 1);
  }

  /** Whether a lost node could not be dismissed for a whole timeout. */
  boolean isQuorumLost(long now) {
    return peers.stream()
        .anyMatch(peer -> Math.min(silence(peer, now), now - peer.busyAt) >= 2 * timeout);
  }
}
