package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.wire.Header;
import java.util.BitSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The target's repair of a key-by-key move of which a forced takeover, on either side, has
 * discarded a step. The source would answer ASK and this shard MOVED, for ever.
 *
 * <p>Two leaders compare their records only once, so that an operator can still close a slot.
 *
 * <p>Owned by: executor thread.
 */
final class ForgottenMoves {
  private static final Logger LOG = LoggerFactory.getLogger(ForgottenMoves.class);

  private final Host host;
  private final ClusterView known;
  private final DurableState durable;

  ForgottenMoves(Host host, ClusterView known, DurableState durable) {
    this.host = host;
    this.known = known;
    this.durable = durable;
  }

  /** Called with another shard's record, before the claim in the same packet is applied. */
  void onRecord(LeaderState leader, Node source, Header header, SlotRecord record) {
    if (leader.heard.getOrDefault(record.group(), 0L) >= record.leaderEpoch()) {
      return;
    }
    leader.heard.put(record.group(), record.leaderEpoch());
    BitSet migrating = new BitSet();
    record
        .moves(Kind.MIGRATING)
        .filter(move -> move.peer().is(known.self().id(), leader.group))
        .forEach(move -> migrating.or(move.slots()));
    Node self = known.self();
    if (migrating.intersects(self.slots) && header.configEpoch() >= self.configEpoch) {
      // The source has forgotten its release, and this shard has the keys.
      known.observeEpoch(header.configEpoch());
      known.takeNextEpoch();
      durable.changed();
    }
    migrating.andNot(self.slots);
    migrating.andNot(leader.slots(Kind::isRequest));
    migrating.stream()
        .filter(slot -> !known.slots.isOpen(slot))
        .filter(slot -> known.slots.claimant(slot, header.configEpoch()) == null)
        .forEach(slot -> reopen(slot, source));
  }

  private void reopen(int slot, Node source) {
    LOG.warn("Setting slot {} to importing, because {} is migrating it here", slot, source);
    host.deleteCopies(slot);
    known.slots.setImporting(slot, source);
    durable.changed();
  }
}
