package dev.millrace.engine.cluster.state;

import java.util.BitSet;

/**
 * Finds the slots that their owner does not serve, and that no other master claims. That is normal
 * for a moment while a slot moves. If it lasts, the owner usually runs on an old nodes.conf, and
 * redirecting clients to it would send them in a loop.
 */
final class AbandonedSlots {
  private static final long PATIENCE_MILLIS_LEAST = 2_000;

  private final Nodes nodes;
  private final SlotTable slots;
  private final BitSet abandoned = new BitSet();

  /** Slots that have been continuously disowned since {@link #doubtedMillis}. */
  private final BitSet doubted = new BitSet();

  private long doubtedMillis;

  AbandonedSlots(Nodes nodes, SlotTable slots) {
    this.nodes = nodes;
    this.slots = slots;
  }

  /** Called ten times a second. */
  void check(long nowMillis, long timeoutMillis) {
    BitSet disowned = disowned();
    abandoned.and(disowned);
    doubted.and(disowned);
    if (!doubted.isEmpty()
        && nowMillis - doubtedMillis > Math.max(PATIENCE_MILLIS_LEAST, timeoutMillis)
        && nodes.all().stream().noneMatch(this::mayHaveClaimedUnheard)) {
      abandoned.or(doubted);
      doubted.clear();
    }
    if (doubted.isEmpty()) {
      doubted.or(disowned);
      doubted.andNot(abandoned);
      doubtedMillis = nowMillis;
    }
  }

  /** The slots that their owner did not serve according to its last packet. */
  BitSet disowned() {
    BitSet disowned = slots.unclaimed();
    for (int slot = disowned.nextSetBit(0); slot >= 0; slot = disowned.nextSetBit(slot + 1)) {
      // An importing node ignores the claims of third masters.
      disowned.set(slot, slots.comingFrom(slot) == null);
    }
    for (Node node : nodes.all()) {
      if (node.deniesPromotion) {
        disowned.or(node.slots);
      }
    }
    return disowned;
  }

  private boolean mayHaveClaimedUnheard(Node node) {
    return node != nodes.self()
        && node.isMaster()
        && !node.hasFailed()
        && node.heardMillis < doubtedMillis;
  }

  boolean contains(int slot) {
    return abandoned.get(slot);
  }

  boolean hasAnyOf(Node owner) {
    return abandoned.intersects(owner.slots);
  }

  /** What is wrong and how to repair it; empty if no slot is abandoned. */
  String fault() {
    int first = abandoned.nextSetBit(0);
    Node owner = first < 0 ? null : slots.owner(first);
    if (owner == null) {
      return "";
    }
    return owner.deniesPromotion
        ? RestoredPeers.forgottenPromotion(owner)
        : "No master serves slot "
            + first
            + " ("
            + abandoned.cardinality()
            + " in all). A master may have restarted with an old nodes.conf and lost the keys."
            + " Restore newer data, or run redis-cli --cluster fix";
  }
}
