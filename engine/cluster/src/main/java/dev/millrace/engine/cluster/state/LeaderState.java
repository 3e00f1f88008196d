package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotRecord.Basis;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The part of a {@link SlotRecord} that is not in the {@link SlotTable}. It exists from this node's
 * election until it stops leading.
 *
 * <p>Owned by: executor thread.
 */
final class LeaderState {
  final String group;
  final long leaderEpoch;

  /** The replication offset at the election. */
  final long startOffset;

  /** The requests and answers. */
  final List<SlotMove> negotiation = new ArrayList<>();

  /** The latest consensus epoch in which each other group's record has been heard, by group ID. */
  final Map<String, Long> heard = new HashMap<>();

  Basis basis = Basis.BLANK;
  long lastRequest;

  /** Whether a forced takeover has adopted a record, which may be older than the shard's slots. */
  boolean mayLackSlots;

  LeaderState(String group, long leaderEpoch, long startOffset) {
    this.group = group;
    this.leaderEpoch = leaderEpoch;
    this.startOffset = startOffset;
  }

  /** Called by CLUSTER RESET. */
  void reset() {
    basis = Basis.BLANK;
    negotiation.clear();
  }

  List<SlotMove> moves(Predicate<Kind> kinds) {
    return negotiation.stream().filter(move -> kinds.test(move.kind())).toList();
  }

  /** The slots of the entries of these kinds. */
  BitSet slots(Predicate<Kind> kinds) {
    BitSet slots = new BitSet();
    moves(kinds).forEach(move -> slots.or(move.slots()));
    return slots;
  }

  /** Takes slots out of the chosen entries, and drops each entry that has none left. */
  void remove(Predicate<SlotMove> chosen, BitSet slots) {
    negotiation.replaceAll(
        move -> chosen.test(move) && move.slots().intersects(slots) ? move.without(slots) : move);
    negotiation.removeIf(move -> move.kind() != Kind.ANSWERED && move.slots().isEmpty());
  }

  /** The record of this node's table as it is now. */
  SlotRecord record(ClusterView known, String replicationId) {
    Node self = known.self();
    Map<Node, BitSet> migrating = new LinkedHashMap<>();
    Map<Node, BitSet> importing = new LinkedHashMap<>();
    for (int slot : known.slots.open()) {
      boolean isOwn = self.slots.get(slot);
      Node peer = isOwn ? known.slots.migratingTo(slot) : known.slots.importingFrom(slot);
      if (peer != null) {
        (isOwn ? migrating : importing).computeIfAbsent(peer, _ -> new BitSet()).set(slot);
      }
    }
    List<SlotMove> moves = new ArrayList<>();
    migrating.forEach((peer, slots) -> moves.add(open(Kind.MIGRATING, slots, peer)));
    importing.forEach((peer, slots) -> moves.add(open(Kind.IMPORTING, slots, peer)));
    moves.addAll(negotiation);
    return new SlotRecord(
        group,
        leaderEpoch,
        replicationId,
        self.id(),
        self.shardId(),
        self.configEpoch,
        basis,
        lastRequest,
        known.slots.of(self),
        moves);
  }

  private static SlotMove open(Kind kind, BitSet slots, Node peer) {
    return new SlotMove(kind, slots, SlotMove.Peer.of(peer), 0, 0);
  }
}
