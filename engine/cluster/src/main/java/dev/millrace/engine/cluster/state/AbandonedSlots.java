package dev.millrace.engine.cluster.state;

import java.util.BitSet;

/**
 * Detects abandoned slots: the recorded owner no longer serves them, and no other master claims
 * them. This state is normal for a moment during a slot migration. If it lasts, the owner is
 * usually running with an old nodes.conf, and clients would be caught in a redirect loop.
 */
final class AbandonedSlots {
  private static final long GRACE_MILLIS_MIN = 2_000;

  private final Nodes nodes;
  private final SlotTable slots;
  private final BitSet abandoned = new BitSet();

  /**
   * The slots that may be abandoned: their owners have not listed them in cluster bus packets since
   * {@link #suspectedMillis}.
   */
  private final BitSet suspected = new BitSet();

  private long suspectedMillis;

  AbandonedSlots(Nodes nodes, SlotTable slots) {
    this.nodes = nodes;
    this.slots = slots;
  }

  /** Called ten times a second. */
  void check(long nowMillis, long timeoutMillis) {
    BitSet disowned = disowned();
    abandoned.and(disowned);
    suspected.and(disowned);
    if (!suspected.isEmpty()
        && nowMillis - suspectedMillis > Math.max(GRACE_MILLIS_MIN, timeoutMillis)
        && nodes.all().stream().noneMatch(this::mayHaveClaimedUnheard)) {
      abandoned.or(suspected);
      suspected.clear();
    }
    if (suspected.isEmpty()) {
      suspected.or(disowned);
      suspected.andNot(abandoned);
      suspectedMillis = nowMillis;
    }
  }

  /** Returns the slots that the recorded owner did not claim in its latest packet. */
  BitSet disowned() {
    BitSet disowned = slots.unclaimed();
    for (int slot = disowned.nextSetBit(0); slot >= 0; slot = disowned.nextSetBit(slot + 1)) {
      // Skip IMPORTING slots. While this node imports a slot, it ignores ownership claims from
      // every node but the migration source. If a third node took the slot, the slot would wrongly
      // look abandoned.
      disowned.set(slot, slots.importingFrom(slot) == null);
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
        && node.dataReceivedMillis < suspectedMillis;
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
