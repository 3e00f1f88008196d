package dev.millrace.engine.cluster.state;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The other nodes of this node's consensus group that the cluster still lists as masters. Such a
 * node may own slots of which its successor had not heard. It returns as a follower, so the keys of
 * those slots survive only if the leader keeps them and takes the slots.
 *
 * <p>That is needed only until the shard has a complete {@link SlotRecord}: after an upgrade from a
 * release that keeps none, or after a forced takeover.
 *
 * <p>A stock replica that has won the shard's slots counts as one too. So the group keeps its keys.
 *
 * <p>Owned by: executor thread.
 */
public final class FormerLeaders {
  private static final Logger LOG = LoggerFactory.getLogger(FormerLeaders.class);

  /** Asks the other masters whether one of them has overruled a former leader's claim. */
  private record Inquiry(Node former, long configEpoch, RollCall masters) {}

  private final Host host;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;
  private @Nullable Inquiry inquiry;

  FormerLeaders(Host host, ClusterView known, Sender sender, DurableState durable) {
    this.host = host;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** Whether a node is a former leader, judging by its shard ID. */
  public boolean contains(Node node) {
    return host.isLedByVoters()
        && node != known.self()
        && node.isMaster()
        && node.shardId().equals(known.self().shardId());
  }

  /** Whether there is none, or the shard's record says all that they could. */
  public boolean areAccountedFor() {
    return isEmpty() || (known.leader != null && known.leader.basis == SlotRecord.Basis.COMPLETE);
  }

  private boolean isEmpty() {
    return known.nodes.all().stream().noneMatch(this::contains);
  }

  /** After a forced takeover, does not wait for a former leader, which may be lost for good. */
  void tick() {
    if (mayLackSlots() && !areAccountedFor()) {
      known.nodes.all().forEach(this::takeSlotsOf);
    }
  }

  private boolean mayLackSlots() {
    return known.leader != null && known.leader.mayLackSlots;
  }

  /**
   * Takes the slots of a follower, if it is a former leader. Called periodically on the leader.
   *
   * <p>All other masters must answer first. The source of an import may have kept the slots with a
   * greater epoch, and be the only node that knows it (see {@link Handoffs}).
   */
  public void takeSlotsOf(Node follower) {
    // A follower that keeps no record may have claimed slots without committing that.
    boolean isInRecord = areAccountedFor() && follower.keeping != Node.Keeping.TABLE;
    if (!contains(follower) || !known.self().isMaster() || isInRecord) {
      return;
    }
    BitSet claimed = known.slots.claimedBy(follower);
    if (known.leader != null) {
      claimed.andNot(known.leader.slots(SlotMove.Kind.RELEASED::equals));
    }
    if (claimed.isEmpty()) {
      return;
    }
    if (inquiry == null
        || inquiry.former != follower
        || inquiry.configEpoch != follower.configEpoch) {
      inquiry = new Inquiry(follower, follower.configEpoch, new RollCall(sender));
    }
    List<Node> rivals =
        known.nodes.all().stream()
            .filter(node -> mayOwnSlots(node) && !(node == follower && mayLackSlots()))
            .toList();
    rivals.forEach(inquiry.masters::ping);
    if (rivals.stream().allMatch(inquiry.masters::hasAnswered) && !known.hasReservedEpoch) {
      LOG.info("Taking over the slots that the former leader {} still owns", follower);
      known.takeNextEpoch();
      claimed.stream().forEach(slot -> known.slots.assign(slot, known.self()));
      durable.saveBeforeSending();
      sender.broadcastPong();
    }
  }

  private boolean mayOwnSlots(Node node) {
    return node != known.self()
        && node.isKnown()
        && node.isMaster()
        && (node.hasSlots() || !node.hasFailed());
  }
}
