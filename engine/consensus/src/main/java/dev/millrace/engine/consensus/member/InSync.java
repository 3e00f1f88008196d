package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that a leader waits for before it tells clients anything.
 *
 * <p>A node is waited for before the voters know it as a member, and until they know it as one no
 * more. So whoever may lead next has all that clients were told.
 *
 * <p>A member that has said how far it is promises to leave the leader in its place for the length
 * of the timeout from then on, its lease. Without the lease of every member, another may lead by
 * now, and what is read here may be old.
 */
class InSync {
  /** Nothing may be told. */
  static final long NOTHING = -1;

  private static final int MARKS = 8;

  /** One that is waited for. */
  private static final class Peer {
    final String node;
    final long since;
    @Nullable Follower follower;

    /** The version with which it was last proposed as a member; 0 when it never was. */
    long proposedAt;

    boolean isMember;

    Peer(String node, long since) {
      this.node = node;
      this.since = since;
    }
  }

  private final Host host;
  private final long timeout;
  private final List<Peer> peers = new ArrayList<>();

  // When followers were asked how far they are, and up to where the stream went with that.
  private final long[] markOffsets = new long[MARKS];
  private final long[] markNanos = new long[MARKS];
  private int marks;

  private long agreed;

  /** Those of a group that this node leads from now on. */
  InSync(Host host, long timeout, Group group) {
    this.host = host;
    this.timeout = timeout;
    for (String node : group.members().keySet()) {
      if (!node.equals(group.leader().node())) {
        Peer inherited = new Peer(node, host.nanos());
        inherited.isMember = true;
        peers.add(inherited);
      }
    }
  }

  /** Up to where all have the stream on their disks; {@link #NOTHING} while nobody may be told. */
  long agreed(long now) {
    long least = host.durable();
    for (int i = 0; i < peers.size(); i++) {
      Peer peer = peers.get(i);
      Follower follower = peer.follower;
      if (follower == null || !holdsLease(follower, now)) {
        return NOTHING;
      }
      least = Math.min(least, follower.durable());
    }
    agreed = Math.max(agreed, least);
    return agreed;
  }

  /** How many have what clients were told, beside this node. */
  int copies() {
    int count = 0;
    for (int i = 0; i < peers.size(); i++) {
      count += peers.get(i).isMember ? 1 : 0;
    }
    return count;
  }

  /** Followers were asked how far they are. */
  void asked(long offset, long now) {
    int slot = marks % MARKS;
    markOffsets[slot] = offset;
    markNanos[slot] = now;
    marks++;
  }

  /** Whether a follower has said so lately that it has what was sent lately. */
  boolean holdsLease(Follower follower, long now) {
    long start = leaseStart(follower);
    return start >= 0 && now - start < timeout;
  }

  /** When it was asked what it has answered by now; -1 when it has not. */
  private long leaseStart(Follower follower) {
    long applied = follower.applied();
    for (int i = marks - 1; i >= Math.max(0, marks - MARKS); i--) {
      if (markOffsets[i % MARKS] <= applied) {
        return markNanos[i % MARKS];
      }
    }
    return -1;
  }

  /** Waits for whoever has caught up, from now on. */
  void look(List<Follower> followers, long now) {
    for (Follower follower : followers) {
      Peer peer = find(follower.node());
      if (peer != null) {
        peer.follower = follower;
      } else if (holdsLease(follower, now) && follower.durable() >= 0) {
        Peer caughtUp = new Peer(follower.node(), now);
        caughtUp.follower = follower;
        peers.add(caughtUp);
      }
    }
    peers.removeIf(peer -> !peer.isMember && peer.proposedAt == 0 && isLost(peer, now));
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
    return silence(peer, now) >= timeout;
  }

  private long silence(Peer peer, long now) {
    Follower follower = peer.follower;
    return now - (follower == null ? peer.since : Math.max(peer.since, leaseStart(follower)));
  }

  /** What is to be proposed to the voters; null for nothing. */
  @Nullable Proposal proposal(String name, Group group, Leader self, long now) {
    for (Peer peer : peers) {
      if (isLost(peer, now)) {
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

  /** Whether a node may be a member: it has what clients were told. */
  boolean hasAll(Follower follower) {
    return follower.durable() >= agreed;
  }

  /** The voters have told what they know. */
  void learn(Group group) {
    for (Peer peer : peers) {
      peer.isMember = group.has(peer.node);
    }
    // What was proposed with an earlier version is never granted any more.
    peers.removeIf(
        peer -> !peer.isMember && peer.proposedAt != 0 && peer.proposedAt < group.version());
  }

  /** Whether clients have waited for more than two timeouts for what nobody can tell them. */
  boolean isQuorumLost(long now) {
    return peers.stream().anyMatch(peer -> silence(peer, now) >= 2 * timeout);
  }
}
