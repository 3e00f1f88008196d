package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Header;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The master side of a failover election: grants at most one vote per epoch. */
final class Votes {
  private static final Logger LOG = LoggerFactory.getLogger(Votes.class);
  private static final int VOTE_INTERVAL_TIMEOUTS = 2;

  private final World world;
  private final Settings settings;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;

  Votes(World world, Settings settings, ClusterView known, Sender sender, DurableState durable) {
    this.world = world;
    this.settings = settings;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** Handles a vote request. */
  void onRequest(Node candidate, Header request) {
    Node self = known.self();
    // Normally only masters with slots vote. But a master can restart with an old nodes.conf and
    // wrongly run as a replica. The other nodes still count it in the quorum. So it still votes
    // when one of its own replicas asks.
    boolean isSuccessor = known.ownPromotion.isReportedBy(candidate);
    if (!isSuccessor && (!self.isMaster() || !self.hasSlots())) {
      return;
    }
    Node master = isSuccessor ? self : candidate.master();
    String refusal = refusal(candidate, master, request);
    if (refusal != null || master == null) {
      LOG.info(
          "Failover auth denied to {} for epoch {}: {}",
          candidate,
          request.currentEpoch(),
          refusal);
      return;
    }
    LOG.info("Failover auth granted to {} for epoch {}", candidate, known.currentEpoch);
    known.lastVoteEpoch = known.currentEpoch;
    master.votedMillis = world.now();
    durable.saveBeforeSending();
    sender.vote(candidate);
  }

  private @Nullable String refusal(Node candidate, @Nullable Node master, Header request) {
    if (request.currentEpoch() < known.currentEpoch) {
      return "the current epoch is already " + known.currentEpoch;
    }
    if (known.lastVoteEpoch == known.currentEpoch) {
      return "already voted in this epoch";
    }
    if (candidate.isMaster() && master != known.self()) {
      return "it is a master";
    }
    if (master == null) {
      return "its master is unknown";
    }
    if (master.hasVoters() || (master == known.self() && known.stored.isKept())) {
      return "its shard has voters, which elect the leader";
    }
    if (!master.hasFailed() && !request.forced()) {
      return "its master is up";
    }
    // After voting for a replica, wait before voting for any replica of the same master. Otherwise
    // the replicas would compete with ever higher epochs. A manual failover has only one candidate,
    // so it need not wait.
    if (!request.forced()
        && world.now() - master.votedMillis < VOTE_INTERVAL_TIMEOUTS * settings.nodeTimeout()) {
      return "voted for a replica of the same master too recently";
    }
    return newerOwner(request);
  }

  /**
   * Returns a reason to deny the vote if any of the candidate's slots now belongs to a master with
   * a newer epoch. Otherwise returns null.
   */
  private @Nullable String newerOwner(Header request) {
    for (int slot = request.slots().nextSetBit(0);
        slot >= 0;
        slot = request.slots().nextSetBit(slot + 1)) {
      Node owner = known.slots.claimant(slot, request.configEpoch());
      if (owner != null) {
        return "slot "
            + slot
            + " belongs to "
            + owner
            + " with the newer configEpoch "
            + owner.configEpoch;
      }
    }
    return null;
  }
}
