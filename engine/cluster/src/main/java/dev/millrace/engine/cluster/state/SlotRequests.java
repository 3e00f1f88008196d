package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotMove.Peer;
import dev.millrace.engine.cluster.wire.Header;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The target's side of a move between two shards with voters. The source's release is the one
 * decision of the move.
 *
 * <pre>
 *   target                                        source ({@link SlotReleases})
 *   commits a numbered request       ───►         commits the release, or a refusal
 *   commits that it owns the slots   ◄───
 *   claims them with a greater epoch ───►         forgets the release, and deletes its copies
 * </pre>
 *
 * <p>Each leader repeats its committed requests and answers in every PING and PONG, so a successor
 * on either side goes on where its predecessor stopped, and a stale packet changes nothing.
 *
 * <p>Owned by: executor thread.
 */
public final class SlotRequests {
  private static final Logger LOG = LoggerFactory.getLogger(SlotRequests.class);

  private record Awaited(BitSet slots, long untilMillis) {}

  private final World world;
  private final Host host;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;
  private final RecordKeeper keeper;

  /** The requested slots whose clients wait here, instead of being sent back to the source. */
  private final List<Awaited> awaited = new ArrayList<>();

  private Runnable resumeClients = () -> {};

  SlotRequests(
      World world,
      Host host,
      ClusterView known,
      Sender sender,
      DurableState durable,
      RecordKeeper keeper) {
    this.world = world;
    this.host = host;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
    this.keeper = keeper;
  }

  /** Sets the callback that resumes waiting clients. */
  public void onResume(Runnable listener) {
    resumeClients = listener;
  }

  /** Whether this node must ask a master for its slots. One that it has not heard yet is asked. */
  public boolean isNeededFor(Node source) {
    return known.leader != null && source.keeping != Node.Keeping.TABLE;
  }

  /** The slots for which the source's answer is outstanding. */
  public BitSet requested() {
    return known.leader == null ? new BitSet() : known.leader.slots(Kind::isRequest);
  }

  public boolean awaitsAny() {
    return !awaited.isEmpty();
  }

  /** Whether the commands of a slot should wait, because it is about to be owned by this node. */
  public boolean awaits(int slot) {
    for (int i = 0; i < awaited.size(); i++) {
      if (awaited.get(i).slots.get(slot)) {
        return true;
      }
    }
    return false;
  }

  /** Asks for an IMPORTING slot, unless that has been done. */
  public void request(int slot, Node source) {
    if (!requested().get(slot)) {
      BitSet slots = new BitSet();
      slots.set(slot);
      request(Kind.REQUESTED, slots, source, 0);
    }
  }

  /** Asks for slots whose keys this node has copied, up to an offset of the source's stream. */
  public void requestCopied(BitSet slots, Node source, long sourceOffset) {
    request(Kind.COPIED, (BitSet) slots.clone(), source, sourceOffset);
  }

  private void request(Kind kind, BitSet slots, Node source, long position) {
    LeaderState leader = Objects.requireNonNull(known.leader);
    leader.negotiation.add(
        new SlotMove(kind, slots, Peer.of(source), ++leader.lastRequest, position));
    awaited.add(new Awaited(slots, world.now() + Handoffs.PAUSE_MILLIS_MAX));
    keeper.changed();
  }

  /** Handles what a source's leader has committed for this shard. */
  void onRecord(LeaderState leader, Node source, Header header, List<SlotMove> answers) {
    long answered =
        answers.stream()
            .filter(answer -> answer.kind() == Kind.ANSWERED)
            .mapToLong(SlotMove::request)
            .max()
            .orElse(0);
    List<SlotMove> releases =
        answers.stream().filter(each -> each.kind() == Kind.RELEASED).toList();
    for (SlotMove request : requestsTo(leader, source)) {
      if (request.request() <= answered) {
        BitSet granted = new BitSet();
        releases.stream()
            .filter(release -> release.request() == request.request())
            .forEach(release -> granted.or(release.slots()));
        granted.and(request.slots());
        finish(leader, request, granted, header);
      }
    }
    // After a rebuilt record, the source may have seen greater numbers than this shard remembers.
    leader.lastRequest = Math.max(leader.lastRequest, answered);
    // The operator has assigned these slots on the source first, so it sends clients here already.
    releases.stream()
        .filter(release -> release.request() == 0)
        .flatMapToInt(release -> release.slots().stream())
        .filter(slot -> known.slots.importingFrom(slot) == source)
        .forEach(slot -> request(slot, source));
  }

  /** Decides the requests to a master that keeps no record, and so will never answer. */
  void onClaim(LeaderState leader, Node source, Header header) {
    for (SlotMove request : requestsTo(leader, source)) {
      BitSet granted = (BitSet) request.slots().clone();
      if (request.kind() == Kind.COPIED) {
        // The copy is current only where an earlier leader of the source has released the slot.
        granted.andNot(header.slots());
        granted.and(known.slots.unclaimedOrFree());
      }
      finish(leader, request, granted, header);
    }
  }

  private static List<SlotMove> requestsTo(LeaderState leader, Node source) {
    return leader.moves(Kind::isRequest).stream().filter(each -> each.peer().is(source)).toList();
  }

  private void finish(LeaderState leader, SlotMove request, BitSet granted, Header source) {
    if (known.hasReservedEpoch) {
      // Another import forbids a new epoch for now. The source repeats its answer.
      return;
    }
    leader.negotiation.remove(request);
    keeper.changed();
    if (!granted.isEmpty()) {
      take(granted, request.kind(), source.configEpoch());
    }
    awaited.removeIf(each -> each.slots.intersects(request.slots()));
    resumeClients.run();
  }

  private void take(BitSet slots, Kind kind, long sourceEpoch) {
    Node self = known.self();
    if (kind == Kind.COPIED) {
      known.stored.store().keepCopies(slots);
    }
    for (int slot : slots.stream().toArray()) {
      if (kind == Kind.REQUESTED) {
        host.deleteCopies(slot);
      }
      known.slots.setImporting(slot, null);
      known.slots.assign(slot, self);
    }
    // Every claim that the source has made for these slots must lose against this one.
    known.observeEpoch(sourceEpoch);
    if (!known.hasGreatestEpoch() || self.configEpoch <= sourceEpoch) {
      known.takeNextEpoch();
      LOG.info("Imported {} slots: configEpoch set to {}", slots.cardinality(), self.configEpoch);
    }
    durable.changed();
    sender.broadcastPong();
  }

  /** Called ten times a second. */
  void tick() {
    LeaderState leader = known.leader;
    if (awaited.removeIf(each -> leader == null || world.now() >= each.untilMillis)) {
      resumeClients.run();
    }
    if (leader == null) {
      return;
    }
    BitSet unowned = known.slots.unclaimedOrFree();
    for (SlotMove request : leader.moves(Kind::isRequest)) {
      Node source = known.masterOf(request.peer());
      if (source != null) {
        sender.pingUnlessPending(source);
      } else if (!request.slots().intersects(unowned)) {
        // The operator has removed the source, and given its slots to another master.
        leader.negotiation.remove(request);
      }
    }
  }
}
