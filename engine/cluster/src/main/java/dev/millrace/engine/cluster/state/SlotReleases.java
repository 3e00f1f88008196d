package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotMove.Peer;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/**
 * The source's side of a move between two shards with voters. It answers each request once. {@link
 * SlotRequests} describes the protocol.
 *
 * <p>Owned by: executor thread.
 */
public final class SlotReleases {
  /** For how many other shards the last answered request is remembered (law L7). */
  private static final int ANSWERED_MAX = 64;

  private final Host host;
  private final ClusterView known;
  private final DurableState durable;
  private final RecordKeeper keeper;
  private final Handoffs handoffs;

  SlotReleases(
      Host host, ClusterView known, DurableState durable, RecordKeeper keeper, Handoffs handoffs) {
    this.host = host;
    this.known = known;
    this.durable = durable;
    this.keeper = keeper;
    this.handoffs = handoffs;
  }

  /** Called when an operator has given an empty slot of this node away, before it was asked for. */
  public void assigned(int slot, Node target) {
    LeaderState leader = known.leader;
    if (leader != null && target.keeping != Node.Keeping.TABLE) {
      BitSet slots = new BitSet();
      slots.set(slot);
      release(leader, slots, target, 0);
    }
  }

  /** Whether this leader has released a slot, perhaps without a commit yet, and heard no claim. */
  public boolean isUnclaimed(int slot) {
    LeaderState leader = known.leader;
    return leader != null
        && !known.slots.isClaimed(slot)
        && leader.slots(Kind.RELEASED::equals).get(slot);
  }

  /** Handles the requests that a target's leader has committed for this shard. */
  void onRecord(LeaderState leader, Node target, List<SlotMove> moves) {
    for (SlotMove request : moves) {
      List<SlotMove> answered =
          leader.moves(Kind.ANSWERED::equals).stream().filter(it -> it.peer().is(target)).toList();
      if (request.kind().isRequest()
          && answered.stream().allMatch(answer -> answer.request() < request.request())) {
        leader.negotiation.removeAll(answered);
        answer(leader, request, target);
      }
    }
  }

  private void answer(LeaderState leader, SlotMove request, Node target) {
    if (mayRelease(leader, request, target)) {
      release(leader, request.slots(), target, request.request());
      handoffs.released(request.slots());
    }
    List<SlotMove> answered = leader.moves(Kind.ANSWERED::equals);
    if (answered.size() >= ANSWERED_MAX) {
      leader.negotiation.remove(answered.getFirst());
    }
    leader.negotiation.add(
        new SlotMove(Kind.ANSWERED, new BitSet(), Peer.of(target), request.request(), 0));
    keeper.changed();
  }

  /** Whether the target has every write that this shard has accepted for the slots. */
  private boolean mayRelease(LeaderState leader, SlotMove request, Node target) {
    if (request.kind() == Kind.COPIED) {
      return handoffs.isPausedSince(request.slots(), leader.startOffset, request.position())
          && request.slots().stream().allMatch(slot -> isOwn(slot) && !known.slots.isOpen(slot));
    }
    BitSet assigned = new BitSet();
    leader.moves(Kind.RELEASED::equals).stream()
        .filter(release -> release.request() == 0 && release.peer().is(target))
        .forEach(release -> assigned.or(release.slots()));
    return request.slots().stream().allMatch(slot -> assigned.get(slot) || hasLeft(slot, target));
  }

  private boolean hasLeft(int slot, Node target) {
    Node to = known.slots.migratingTo(slot);
    return isOwn(slot) && host.keys(slot) == 0 && (to == null || Peer.of(to).is(target));
  }

  private boolean isOwn(int slot) {
    return known.self().slots.get(slot);
  }

  private void release(LeaderState leader, BitSet slots, Node target, long request) {
    for (int slot : slots.stream().toArray()) {
      known.slots.setMigrating(slot, null);
      known.slots.assign(slot, target);
      known.slots.claimed(slot, false);
      host.drop(slot);
    }
    leader.remove(move -> move.kind() == Kind.RELEASED, slots);
    long epoch = known.self().configEpoch;
    // A script may assign thousands of slots without a request.
    BitSet all = (BitSet) slots.clone();
    for (SlotMove earlier : leader.moves(Kind.RELEASED::equals)) {
      if (earlier.request() == request
          && earlier.position() == epoch
          && earlier.peer().is(target)) {
        all.or(earlier.slots());
        leader.negotiation.remove(earlier);
      }
    }
    leader.negotiation.add(new SlotMove(Kind.RELEASED, all, Peer.of(target), request, epoch));
    durable.changed();
  }

  /** Forgets the releases of the slots that another master has claimed since. */
  void onClaim(LeaderState leader, Announcement claim) {
    Predicate<SlotMove> isOver =
        move ->
            move.kind() == Kind.RELEASED
                && move.position() < claim.configEpoch()
                && move.slots().intersects(claim.slots());
    if (leader.negotiation.stream().anyMatch(isOver)) {
      leader.remove(isOver, claim.slots());
      keeper.changed();
    }
  }
}
