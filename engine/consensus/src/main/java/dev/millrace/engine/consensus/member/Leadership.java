package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Roster;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The leader's work during one epoch: renews leases, accepts followers, records the commit offset
 * with the voters, and drains held replies before a handover.
 */
final class Leadership implements Role {
  /** The leader sends its commit offset to the voters at most once per this interval. */
  private static final long CHECKPOINT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The pause after a roster change that had no effect. */
  private static final long ROSTER_RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A handover waits up to 1/10 of the timeout for the replication stream to stop growing. */
  private static final int QUIET_DIVISOR = 10;

  private static final String NOT_ENOUGH = "NOREPLICAS Not enough good replicas to write.";
  private static final String QUORUM_LOST =
      "NOREPLICAS This node cannot confirm its leadership: it can reach neither its in-sync"
          + " replicas nor the voters.";

  /** A leadership handover in progress. New commands are refused while earlier writes commit. */
  private static final class Handover {
    final Follower successor;
    final long since;

    /**
     * The offset that must be committed before the leader hands over. It is not set until the tick
     * after the handover request, because the executor must first finish its current batch of
     * commands.
     */
    long drainTo = Long.MAX_VALUE;

    Handover(Follower successor, long since) {
      this.successor = successor;
      this.since = since;
    }
  }

  private final String name;
  private final Host host;
  private final long timeout;
  private final InSync inSync;
  private final Leader self;
  private final long since;
  private final long startOffset;
  private Group group;
  private @Nullable Handover handover;
  private boolean quorumLost;
  private boolean hasYielded;
  private long nextCheckpoint;
  private long nextRosterChange;

  // These offsets are sampled between executor loop iterations, so they never fall inside a
  // transaction (the fsynced offset can). This matters because they are compared with other nodes'
  // AOFs, and a restart removes an incomplete transaction from the AOF.
  private long seenEnd;
  private long lastWrite;
  private long awaited;
  private long committed;

  Leadership(String name, Host host, long timeout, Group group, InSync inSync) {
    this.name = name;
    this.host = host;
    this.timeout = timeout;
    this.group = group;
    this.inSync = inSync;
    self = group.leader();
    since = host.nanos();
    startOffset = host.end();
    seenEnd = startOffset;
    lastWrite = startOffset;
    awaited = startOffset;
  }

  long committedOffset() {
    return hasYielded ? InSync.NOTHING : inSync.committed(host.nanos());
  }

  int replicas() {
    return inSync.replicas();
  }

  InSync inSync() {
    return inSync;
  }

  Committed committed() {
    return new Committed(group.epoch(), committed);
  }

  @Nullable String refusal(boolean isWrite, int minReplicas) {
    Handover pending = handover;
    if (pending != null) {
      return "READONLY This node is handing over; send the command to "
          + pending.successor.address()
          + ".";
    }
    return quorumLost ? QUORUM_LOST : isWrite && replicas() < minReplicas ? NOT_ENOUGH : null;
  }

  void tick(long now) {
    List<Follower> followers = followers();
    if (host.end() != seenEnd) {
      lastWrite = host.end();
    }
    inSync.countNodes(nodes().size());
    requestAcks(followers, now);
    seenEnd = host.end();
    inSync.refresh(followers, now);
    long offset = inSync.committed(now);
    if (offset >= awaited) {
      committed = offset >= lastWrite ? lastWrite : awaited;
      awaited = lastWrite;
    }
    boolean isQuorumLost = inSync.isQuorumLost(now);
    if (isQuorumLost && !quorumLost) {
      host.warn("Cannot reach the in-sync replicas or the voters; disconnecting clients");
      host.failHeldReplies();
      host.disconnectClients();
      // In a one-way partition, they would still get the stream, and so not replace this leader.
      followers.stream()
          .filter(each -> !inSync.holdsLease(each, now))
          .forEach(Follower::disconnect);
    }
    quorumLost = isQuorumLost;
    advanceHandover(now);
    boolean isStarting = offset == InSync.NOTHING || replicas() < host.minReplicas();
    if (handover != null || (isStarting && now - since < timeout)) {
      host.tickSoon();
    }
  }

  private void requestAcks(List<Follower> followers, long now) {
    boolean renewsLeases = inSync.isRenewalDue(followers, now);
    boolean probes = inSync.isTimeToProbe(followers, now);
    if (!renewsLeases && !probes) {
      return;
    }
    long offset = host.requestAcks();
    if (renewsLeases) {
      inSync.renewalSent(offset, now);
    }
    if (probes) {
      inSync.probed(followers, offset, now);
    }
  }

  private void advanceHandover(long now) {
    Handover pending = handover;
    if (pending == null) {
      return;
    }
    pending.drainTo = Math.min(pending.drainTo, host.end());
    if (now - pending.since >= timeout) {
      host.warn("Handover to " + pending.successor.address() + " cancelled: writes do not commit");
      handover = null;
    }
  }

  /** The followers that connected in this epoch. */
  private List<Follower> followers() {
    return host.followers().stream()
        .filter(follower -> follower.hello().epoch() == group.epoch())
        .toList();
  }

  /** The nodes that count: those that the voters know, and those that are connected. */
  Collection<NodeStatus> nodes() {
    Map<String, NodeStatus> all = NodeStatus.of(group, NodeStatus.State.ABSENT);
    for (Follower follower : followers()) {
      if (!group.has(follower.node())) {
        NodeStatus.State state =
            inSync.isBarred(follower.node(), host.nanos())
                ? NodeStatus.State.SLOW
                : NodeStatus.State.CATCHING_UP;
        all.put(follower.node(), new NodeStatus(follower.address(), follower.zone(), state));
      }
    }
    return all.values();
  }

  /** How many nodes may fail, whichever they are, without stopping writes for good. */
  long toleratedFailures() {
    return Math.clamp((long) replicas() - host.minReplicas(), 0, inSync.electableMembers());
  }

  /** Returns the proposal for a member whose seat in the roster is missing or outdated, or null. */
  private @Nullable Proposal rosterChange() {
    Map<String, String> zones = new LinkedHashMap<>(Map.of(self.node(), host.profile().zone()));
    followers().forEach(follower -> zones.put(follower.node(), follower.zone()));
    return zones.entrySet().stream()
        .filter(each -> group.has(each.getKey()) && !isSeated(each.getKey(), each.getValue()))
        .findFirst()
        .map(each ->
            new Proposal.RosterChange(
                name,
                group.id(),
                Roster.Event.JOINED,
                each.getKey(),
                each.getValue(),
                host.wallMillis()))
        .orElse(null);
  }

  private boolean isSeated(String node, String zone) {
    return group
        .roster()
        .seatOf(node)
        .filter(
            seat -> seat.zone().equals(zone) && seat.address().equals(group.members().get(node)))
        .isPresent();
  }

  /** The next proposal for the voters, or null. */
  @Nullable Proposal proposal(long now) {
    Proposal seating = now < nextRosterChange || inSync.hasLostPeer(now) ? null : rosterChange();
    if (seating != null) {
      nextRosterChange = now + ROSTER_RETRY_NANOS;
      return seating;
    }
    boolean isDue = committed > group.committed() && now >= nextCheckpoint;
    if (isDue && !inSync.hasLostPeer(now)) {
      nextCheckpoint = now + CHECKPOINT_NANOS;
      return new Proposal.Checkpoint(name, group.id(), group.version(), self, committed);
    }
    return inSync.proposal(name, group, self, now);
  }

  /**
   * Makes the leader send its commit offset to the voters as soon as possible. Returns true once
   * the voters have stored an offset that covers the last write.
   */
  boolean recordCommit() {
    nextCheckpoint = 0;
    return group.committed() >= lastWrite;
  }

  void learn(Group reported) {
    int replicas = reported.members().size() - 1;
    if (replicas < replicas() && replicas < host.minReplicas()) {
      // Fail the pending writes. Otherwise they would commit with fewer than min-replicas-to-write
      // replicas.
      host.failHeldReplies();
    }
    if (reported.version() != group.version()) {
      // The membership has changed, so send the commit offset to the voters now. After a restart, a
      // node detects lost writes by asking the other members for their offsets (see RollCall). It
      // does not ask a removed replica, so the voters' offset may be the only evidence left.
      nextCheckpoint = 0;
      host.tickSoon();
    }
    if (!reported.roster().equals(group.roster())) {
      nextRosterChange = 0;
      host.tickSoon();
    }
    group = reported;
    inSync.learn(reported);
  }

  /** Handles a message addressed to this group and epoch, and returns the reply. */
  Verdict receive(Message message) {
    return switch (message) {
      case Message.Hello hello -> onHello(hello);
      case Message.Join join -> onJoin(join);
      case Message.Reads reads -> confirm(reads);
      case Message.Progress progress -> {
        inSync.markProgress(progress.node(), host.nanos());
        yield Verdict.OK;
      }
      case Message.Notice notice when notice.kind() == Message.Kind.BUSY -> {
        inSync.markBusy(notice.node(), host.nanos());
        yield Verdict.OK;
      }
      case Message.Notice notice -> {
        host.tickSoon();
        boolean isDone =
            switch (notice.kind()) {
              case LEAVING -> inSync.release(notice.node());
              case CONFIRM ->
                  followers().stream()
                      .anyMatch(
                          each -> each.node().equals(notice.node()) && inSync.isCaughtUp(each));
              default -> handOver(notice.node());
            };
        yield isDone ? Verdict.OK : Verdict.DECLINED;
      }
    };
  }

  /** An empty node may have created the group before the server with the data had started. */
  private Verdict onJoin(Message.Join join) {
    if (host.contains(join.replicationId(), join.offset())) {
      return Verdict.OK;
    }
    // In the first epoch, no other process has led the group.
    hasYielded |= group.epoch() == 1 && !host.hasWrites() && !host.isInCluster();
    host.tickSoon();
    return hasYielded ? Verdict.YIELDED : Verdict.UNRELATED;
  }

  /** Whether this leader must step down. It commits nothing any more. */
  boolean hasYielded() {
    return hasYielded;
  }

  private Verdict confirm(Message.Reads reads) {
    if (!inSync.wasInSyncFor(reads)) {
      return Verdict.NOT_IN_SYNC;
    }
    if (!host.ownsSlots(reads.slots())) {
      return Verdict.SLOT_MOVED;
    }
    // Grant no read lease in cluster mode, because slots could move during the lease.
    return !host.isInCluster() && inSync.leaseForReads(reads.node(), host.nanos())
        ? Verdict.LEASED
        : Verdict.OK;
  }

  private Verdict onHello(Message.Hello hello) {
    if (!hello.leader().equals(self.node())) {
      return Verdict.NOT_LEADER;
    }
    for (Follower follower : followers()) {
      Message.Hello other = follower.hello();
      if (other.node().equals(hello.node())
          && other.incarnation() != hello.incarnation()
          && !other.address().equals(hello.address())) {
        return Verdict.DUPLICATE;
      }
    }
    Committed theirs = hello.committed();
    boolean lacksWrites = theirs.epoch() >= group.forcedEpoch() && theirs.offset() > startOffset;
    return lacksWrites ? Verdict.LACKS_WRITES : Verdict.OK;
  }

  /**
   * Picks the next leader: the named in-sync replica, or the best electable one if no name is
   * given. Returns null if there is no such replica.
   */
  @Nullable Follower successor(@Nullable String node) {
    return inSync.successor(node, host.nanos());
  }

  /** Begins a handover to {@link #successor}; returns whether it is under way. */
  boolean handOver(@Nullable String node) {
    Handover pending = handover;
    if (pending != null) {
      return node == null || pending.successor.node().equals(node);
    }
    Follower successor = successor(node);
    if (successor != null) {
      handover = new Handover(successor, host.nanos());
    }
    return successor != null;
  }

  /**
   * Returns the next leader once all writes from before the handover are committed; until then
   * null.
   */
  @Nullable Follower readySuccessor() {
    Handover pending = handover;
    if (pending == null) {
      return null;
    }
    // Prefer to hand over when the whole replication stream is committed. Otherwise a node could be
    // ahead of the new leader, if only by a PING, and would have to roll back. But that moment may
    // never come, because key expiry keeps appending to the stream. So after a deadline, wait only
    // for the writes from before the handover.
    boolean isOverdue = host.nanos() - pending.since >= timeout / QUIET_DIVISOR;
    return committedOffset() >= (isOverdue ? pending.drainTo : host.end())
        ? pending.successor
        : null;
  }
}
