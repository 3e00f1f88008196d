package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.member.FollowerPace.Cause;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The in-sync replicas: the nodes that a leader waits for before it acknowledges anything.
 *
 * <p>The leader starts waiting for a node's ACKs before the voters add that node to the in-sync
 * set. It stops only after the voters have removed the node. So every electable node has every
 * acknowledged write.
 *
 * <p>The leader regularly appends an ACK request to the replication stream. By fsyncing that
 * request, a follower grants a lease: it promises not to replace the leader for a while. The lease
 * starts at the time the request was sent. The follower states the length in its handshake.
 *
 * <p>The leader needs a lease from every member. Otherwise another node may be the leader, and
 * local reads may be stale. A follower whose disk stalls cannot renew its lease, and is removed as
 * if it were down.
 *
 * <p>A slow ({@link FollowerPace}) or busy follower is removed only if the remaining nodes are a
 * majority and satisfy {@code min-replicas-to-write}. One that is making progress with a large
 * write ({@link ProgressWatch}) may be slow, but is not silent, short of an {@link Overload}.
 * Progress renews no lease.
 */
final class InSync {
  /** The commit offset value meaning that no write may be acknowledged. */
  static final long NOTHING = CommitOffset.NOTHING;

  private static final int RENEWALS = 8;
  private static final int RENEWALS_PER_LEASE = 4;

  /**
   * A follower is removed from the in-sync set if the cluster topology has not shown it as this
   * leader's replica for this long. The delay lets the topology settle after an election, or in a
   * new cluster.
   */
  private static final long JOIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The reason for removing a follower from the in-sync set. */
  private enum Fault {
    NONE,
    LEAVING,
    SILENT,
    OVERLOADED,
    BUSY,
    SLOW,
    OUTSIDE_SHARD
  }

  /** A follower that must acknowledge each write before it commits. */
  private static final class Peer {
    final String node;
    String address;

    /**
     * When this follower's silence began: at the start of its latest lease, or at its latest
     * progress. The initial value is the time when the leader started waiting for its ACKs.
     */
    long since;

    /** The follower's fsynced offset at the last refresh. */
    long durable;

    @Nullable Follower follower;

    /**
     * The group's version when the leader last asked the voters to add this peer to the in-sync
     * set; 0 if it has never asked.
     */
    long proposedInVersion;

    boolean isMember;

    /**
     * The commit offset at the time this follower joined or restarted. After reaching this offset,
     * the follower is known to have every acknowledged write.
     */
    long floor;

    /** When the peer last reported that it was running a long command. */
    long busyAt = Long.MIN_VALUE / 2;

    /** The last time that the cluster topology showed the peer as this leader's replica. */
    long inShardAt;

    /** When the peer was last given a read lease. */
    long leasedAt = Long.MIN_VALUE / 2;

    /**
     * The reason why the leader last proposed to remove this peer. It is never cleared, because the
     * voters may still grant that proposal after the peer has recovered.
     */
    Fault fault = Fault.NONE;

    final Overload overload;

    Peer(String node, String address, long since, long timeout) {
      overload = new Overload(timeout);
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

  /** How many nodes the group has, including the leader and those that are absent. */
  private int nodes;

  // A ring buffer with the end offset and send time of recent lease-renewing ACK requests.
  private final long[] renewalOffsets = new long[RENEWALS];
  private final long[] renewalNanos = new long[RENEWALS];
  private int renewals;

  /** Connections of nodes that are about to stop. */
  private final List<Follower> leaving = new ArrayList<>();

  /**
   * The offset at which this node began to lead. Earlier leaders may have acknowledged writes up to
   * it.
   */
  private final long startOffset;

  private long committed;

  /** Creates the in-sync set for a group that this node has just begun to lead. */
  InSync(Host host, long timeout, Group group, Profiles profiles) {
    this.profiles = profiles;
    nodes = group.members().size();
    this.host = host;
    this.timeout = timeout;
    startOffset = host.end();
    for (Map.Entry<String, String> member : group.members().entrySet()) {
      if (!member.getKey().equals(group.leader().node())) {
        Peer inherited = new Peer(member.getKey(), member.getValue(), host.nanos(), timeout);
        inherited.isMember = true;
        inherited.proposedInVersion = group.version();
        host.info("Keeping in-sync replica " + inherited.address + " from the previous epoch");
        peers.add(inherited);
      }
    }
  }

  /**
   * Returns the commit offset: the offset that the leader and all its peers have fsynced. Returns
   * {@link #NOTHING} unless the leader holds a valid lease from every peer.
   */
  long committed(long now) {
    long lowest = host.durable();
    for (int i = 0; i < peers.size(); i++) {
      Peer peer = peers.get(i);
      Follower follower = peer.follower;
      if (follower == null || !holdsLease(follower, now)) {
        return NOTHING;
      }
      lowest = Math.min(lowest, follower.durable());
    }
    committed = Math.max(committed, lowest);
    return committed;
  }

  /** The number of in-sync replicas, excluding this leader. */
  int replicas() {
    int count = 0;
    for (int i = 0; i < peers.size(); i++) {
      count += peers.get(i).isMember ? 1 : 0;
    }
    return count;
  }

  /**
   * Whether it is time to request ACKs to renew the leases, based on the shortest follower lease.
   */
  boolean isRenewalDue(List<Follower> followers, long now) {
    long age = renewals == 0 ? Long.MAX_VALUE : now - renewalNanos[(renewals - 1) % RENEWALS];
    return followers.stream().anyMatch(follower -> age >= lease(follower) / RENEWALS_PER_LEASE);
  }

  /** Returns the lease length that a follower grants, capped at this node's timeout. */
  private long lease(@Nullable Follower follower) {
    return follower == null
        ? timeout
        : Math.min(timeout, TimeUnit.MILLISECONDS.toNanos(follower.hello().leaseMillis()));
  }

  /** Returns the offset that a follower has both applied and fsynced. */
  private long confirmed(Follower follower) {
    return Math.min(follower.applied(), follower.durable());
  }

  /** Records a lease-renewing ACK request that ends at {@code offset} in the replication stream. */
  void renewalSent(long offset, long now) {
    int slot = renewals % RENEWALS;
    renewalOffsets[slot] = offset;
    renewalNanos[slot] = now;
    renewals++;
  }

  /**
   * Whether the follower's lease is valid: it has answered an ACK request sent within the lease
   * length.
   */
  boolean holdsLease(Follower follower, long now) {
    long start = leaseStart(follower);
    return start >= 0 && now - start < lease(follower);
  }

  /** Returns the send time of the newest ACK request that the follower has answered; -1 if none. */
  private long leaseStart(Follower follower) {
    long confirmed = confirmed(follower);
    for (int i = renewals - 1; i >= Math.max(0, renewals - RENEWALS); i--) {
      if (renewalOffsets[i % RENEWALS] <= confirmed) {
        return renewalNanos[i % RENEWALS];
      }
    }
    return -1;
  }

  /**
   * Whether to measure the followers' ACK latency now. The measurement serves to remove slow
   * followers, so it is skipped if there is no follower to spare.
   */
  boolean isTimeToProbe(List<Follower> followers, long now) {
    return followers.size() > needed() && pace.isProbeDue(now);
  }

  /**
   * Starts measuring how long each follower takes to answer an ACK request.
   *
   * @param offset where the request ends in the replication stream
   */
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

  /** The number of in-sync replicas that must remain after a slow or busy follower is removed. */
  private int needed() {
    return Math.max(Math.max(1, nodes / 2), host.minReplicas());
  }

  /**
   * Whether the in-sync set can do without the given node. Enough healthy replicas must remain, and
   * the node must not be the last electable replica.
   */
  private boolean isDispensable(String node, long now) {
    List<Peer> others = workingMembersBut(node, now);
    return others.size() >= needed()
        && (!profiles.of(node).isElectable()
            || others.stream().anyMatch(peer -> profiles.of(peer.node).isElectable()));
  }

  private List<Peer> workingMembersBut(String node, long now) {
    return peers.stream()
        .filter(peer -> peer.isMember && !peer.node.equals(node))
        .filter(peer -> !isSilent(peer, now) && !leaving.contains(peer.follower))
        .toList();
  }

  /** The kinds of slowness for which this follower is removed. */
  private Set<Cause> heldAgainst(String node, long now) {
    return switch (host.dismissSlow()) {
      case NONE -> Set.of();
      case ALL -> Set.of(Cause.NODE, Cause.LINK, Cause.DISTANCE);
      case DEGRADED ->
          isInOtherZone(node)
                  && workingMembersBut(node, now).stream()
                      .noneMatch(peer -> isInOtherZone(peer.node))
              ? Set.of(Cause.NODE)
              : Set.of(Cause.NODE, Cause.LINK);
    };
  }

  private boolean isInOtherZone(String node) {
    String zone = profiles.of(node).zone();
    return !zone.isEmpty() && !zone.equals(host.profile().zone());
  }

  /** Records that a follower is running a long command. */
  void markBusy(String node, long now) {
    Peer peer = find(node);
    if (peer != null) {
      peer.busyAt = now;
    }
  }

  /** Records that a follower is getting on with the writes behind which its ACK request waits. */
  void markProgress(String node, long now) {
    Peer peer = find(node);
    if (peer != null && !peer.overload.isLasting()) {
      // Dated back like an ACK request, so that a stall is noticed no later than at other times.
      peer.since = Math.max(peer.since, now - lease(peer.follower) / RENEWALS_PER_LEASE);
    }
  }

  /** Extends the peers' deadlines by the time that this node was too busy to exchange ACKs. */
  void wasBusy(long nanos, long now) {
    for (Peer peer : peers) {
      peer.since = Math.min(now, peer.since + nanos);
      peer.busyAt = Math.min(now, peer.busyAt + nanos);
    }
  }

  /** Whether the requesting follower had every acknowledged write when it ran these reads. */
  boolean wasInSyncFor(Message.Reads reads) {
    Peer peer = find(reads.node());
    return peer != null
        && peer.follower != null
        && peer.follower.incarnation() == reads.incarnation()
        && reads.from() >= peer.floor;
  }

  /**
   * Tries to grant a read lease, which keeps the follower in the in-sync set for {@link
   * FollowerReads#LEASE_NANOS}.
   */
  boolean leaseForReads(String node, long now) {
    Peer peer = find(node);
    if (peer == null || !peer.isMember || peer.fault != Fault.NONE) {
      return false;
    }
    peer.leasedAt = now;
    return true;
  }

  private boolean mayStillRead(long leasedAt, long now) {
    return now - leasedAt < Member.withMargin(FollowerReads.LEASE_NANOS);
  }

  /** The profiles of the followers that must acknowledge writes, keyed by address. */
  Map<String, Profile> awaited() {
    Map<String, Profile> byAddress = new TreeMap<>();
    peers.forEach(peer -> byAddress.put(peer.address, profiles.of(peer.node)));
    return byAddress;
  }

  void countNodes(int count) {
    nodes = count;
  }

  /** Refreshes the peers' state, and starts requiring ACKs from followers that have caught up. */
  void refresh(List<Follower> followers, long now) {
    for (Follower follower : followers) {
      Peer peer = find(follower.node());
      if (peer != null) {
        connect(peer, follower);
      } else if (mayJoin(follower, now)) {
        Peer caughtUp = new Peer(follower.node(), follower.address(), now, timeout);
        connect(caughtUp, follower);
        peers.add(caughtUp);
      }
    }

    for (Peer peer : peers) {
      Follower follower = peer.follower;
      if (follower != null) {
        peer.since = Math.max(peer.since, leaseStart(follower));
        peer.overload.sample(holdsLease(follower, now), host.end(), now);
        long durable = follower.durable();
        if (durable > peer.durable && ProgressWatch.isLarge(host.end() - durable)) {
          markProgress(peer.node, now);
        }
        peer.durable = durable;
        peer.inShardAt = host.isInShard(follower) ? now : peer.inShardAt;
      }
    }
    peers.removeIf(peer -> !peer.isMember && peer.proposedInVersion == 0 && isLost(peer, now));
    leaving.retainAll(followers);
  }

  private boolean mayJoin(Follower follower, long now) {
    return holdsLease(follower, now)
        && !leaving.contains(follower)
        && host.isInShard(follower)
        && !isBarred(follower.node(), now);
  }

  /** Whether the node is kept out of the in-sync set because it is slow. */
  boolean isBarred(String node, long now) {
    return pace.isBarred(node, heldAgainst(node, now), now) && isDispensable(node, now);
  }

  private void connect(Peer peer, Follower follower) {
    // A restarted follower may have been restored from an older disk snapshot, so it must show
    // again that it has reached the commit offset.
    if (peer.follower == null || peer.follower.incarnation() != follower.incarnation()) {
      peer.floor = Math.max(committed, startOffset);
    }
    peer.follower = follower;
    peer.address = follower.address();
  }

  /**
   * Schedules a stopping node's removal from the in-sync set. Returns false if it is not connected.
   */
  boolean release(String node) {
    Peer peer = find(node);
    Follower follower = peer == null ? null : peer.follower;
    if (follower != null && !leaving.contains(follower)) {
      leaving.add(follower);
    }
    return follower != null;
  }

  /**
   * Picks the next leader: the named in-sync replica, or the best electable one if {@code node} is
   * null. Returns null if no such replica could lead immediately.
   */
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

  /** How many members could be elected if this node resigned. */
  long electableMembers() {
    return peers.stream()
        .filter(peer -> peer.isMember && profiles.of(peer.node).isElectable())
        .count();
  }

  /** Whether commits are waiting for a node that should be removed from the in-sync set. */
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
      return peer.overload.isLasting() ? Fault.OVERLOADED : Fault.SILENT;
    }
    if (peer.follower != null
        && now - peer.inShardAt >= JOIN_NANOS
        && !host.isInShard(peer.follower)) {
      return Fault.OUTSIDE_SHARD;
    }
    Set<Cause> causes = heldAgainst(peer.node, now);
    boolean holdsUpWrites =
        isSilent ? causes.contains(Cause.NODE) : peer.isMember && pace.isSlow(peer.node, causes);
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

  /** The next membership change to propose, or null. */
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
      if (!peer.isMember && follower != null && isCaughtUp(follower)) {
        peer.proposedInVersion = group.version();
        return new Proposal.Admit(
            name, group.id(), group.version(), self, peer.node, follower.address());
      }
    }
    return null;
  }

  /** Whether the follower has fsynced every acknowledged write, and so may join the in-sync set. */
  boolean isCaughtUp(Follower follower) {
    return follower.durable() >= Math.max(committed, startOffset);
  }

  /** Applies the membership reported by the voters. */
  void learn(Group group) {
    for (Peer peer : peers) {
      boolean wasMember = peer.isMember;
      peer.isMember = group.has(peer.node);
      if (peer.isMember && !wasMember) {
        pace.admitted(peer.node);
        host.info(change("Admitted", peer, "it has caught up", group));
      } else if (wasMember && !peer.isMember) {
        dismissed(peer, group);
      }
    }
    // Stop requiring ACKs from a non-member only when no pending proposal can still add it to the
    // in-sync set. That is certain once the group's version has advanced, because the voters refuse
    // proposals for an older version.
    peers.removeIf(peer ->
        !peer.isMember && peer.proposedInVersion != 0 && peer.proposedInVersion < group.version());
  }

  private void dismissed(Peer peer, Group group) {
    String reason =
        switch (peer.fault) {
          case LEAVING -> "it is shutting down";
          case OUTSIDE_SHARD -> "the cluster does not know it as a replica of this node";
          case BUSY -> "it has not replied since it began a long command";
          case SLOW -> pace.dismissed(peer.node, host.nanos());
          case OVERLOADED -> "writes keep arriving faster than its link or its disk takes them";
          case NONE, SILENT ->
              "it has confirmed no fsync for "
                  + TimeUnit.NANOSECONDS.toMillis(lease(peer.follower))
                  + " ms; it is down or unreachable, or its disk is full or stalled";
        };

    if (peer.fault == Fault.LEAVING) {
      host.info(change("Dismissed", peer, reason, group));
    } else {
      host.warn(change("Dismissed", peer, reason, group));
    }
  }

  private static String change(String what, Peer peer, String reason, Group group) {
    return "%s in-sync replica %s: %s. In-sync replicas now: %d"
        .formatted(what, peer.address, reason, group.members().size() - 1);
  }

  /**
   * Whether the voters appear to be unreachable. When a follower has been silent for one timeout,
   * the leader asks the voters to remove it. If it is still in the in-sync set after two timeouts,
   * the leader assumes that it cannot reach a quorum.
   */
  boolean isQuorumLost(long now) {
    return peers.stream()
        .anyMatch(peer -> Math.min(silence(peer, now), now - peer.busyAt) >= 2 * timeout);
  }
}
