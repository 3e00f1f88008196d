package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Header;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A master's vote for a replica that wants to take its own master's place: one in each epoch. */
final class Votes {
  private static final Logger LOG = LoggerFactory.getLogger(Votes.class);
  private static final int APART_TIMEOUTS = 2;

  private final World world;
  private final Settings settings;
  private final Knowledge known;
  private final Sender sender;
  private final DurableState durable;

  Votes(World world, Settings settings, Knowledge known, Sender sender, DurableState durable) {
    this.world = world;
    this.settings = settings;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** A node asks for this one's vote. */
  void asked(Node candidate, Header request) {
    if (!known.self().isMaster() || !known.self().hasSlots()) {
      return;
    }
    Node master = candidate.master();
    String refusal = refusal(candidate, master, request);
    if (refusal != null || master == null) {
      LOG.info("No vote for {} in epoch {}: {}", candidate, request.currentEpoch(), refusal);
      return;
    }
    LOG.info("A vote for {} in epoch {}", candidate, known.currentEpoch);
    known.lastVoteEpoch = known.currentEpoch;
    master.votedMillis = world.now();
    durable.promised();
    sender.vote(candidate);
  }

  private @Nullable String refusal(Node candidate, @Nullable Node master, Header request) {
    if (request.currentEpoch() < known.currentEpoch) {
      return "the epoch is " + known.currentEpoch + " by now";
    }
    if (known.lastVoteEpoch == known.currentEpoch) {
      return "another has it";
    }
    if (candidate.isMaster()) {
      return "it is a master";
    }
    if (master == null) {
      return "its master is not known";
    }
    if (!master.hasFailed() && !request.forced()) {
      return "its master is up";
    }
    if (world.now() - master.votedMillis < APART_TIMEOUTS * settings.nodeTimeout()) {
      return "one for a replica of that master was given a moment ago";
    }
    return newerOwner(request);
  }

  /** Who has been away may claim slots that have gone to others meanwhile. */
  private @Nullable String newerOwner(Header request) {
    for (int slot = request.slots().nextSetBit(0);
        slot >= 0;
        slot = request.slots().nextSetBit(slot + 1)) {
      Node owner = known.slots.claimant(slot, request.configEpoch());
      if (owner != null) {
        return "slot " + slot + " is " + owner + "'s by epoch " + owner.configEpoch;
      }
    }
    return null;
  }
}
