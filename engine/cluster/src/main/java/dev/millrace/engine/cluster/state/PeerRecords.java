package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotMove.Peer;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Extensions;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.Packet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads what other nodes say about their {@link SlotRecord}s, and keeps this leader's moves pointed
 * at the current leader of each other shard.
 *
 * <p>Owned by: executor thread.
 */
final class PeerRecords {
  private final ClusterView known;
  private final DurableState durable;
  private final SlotRequests requests;
  private final SlotReleases releases;
  private final ForgottenMoves forgotten;

  PeerRecords(
      Host host,
      ClusterView known,
      DurableState durable,
      SlotRequests requests,
      SlotReleases releases) {
    this.known = known;
    this.durable = durable;
    this.requests = requests;
    this.releases = releases;
    forgotten = new ForgottenMoves(host, known, durable);
  }

  /** Handles a packet around {@code handler}, which applies the sender's role and claims. */
  void received(Packet packet, Runnable handler) {
    Header header = packet.header();
    Node from = known.nodes.find(header.sender());
    if (from == null || from == known.self() || !(packet.body() instanceof Body.Nodes body)) {
      handler.run();
      return;
    }
    noteKeeping(from, body.extensions());
    if (!known.stored.isKept()) {
      handler.run();
      return;
    }
    SlotRecord record = SlotRecord.parse(body.extensions().slotRecord().orElse(""));
    note(from, header, record);
    followLeaders();
    LeaderState before = leaderFacing(from, header);
    if (before != null && record != null && !known.hasReservedEpoch) {
      forgotten.onRecord(before, from, header, record);
    }
    handler.run();
    LeaderState leader = leaderFacing(from, header);
    if (leader == null) {
      return;
    }
    if (record != null) {
      List<SlotMove> ours =
          record.moves().stream()
              .filter(move -> move.peer().is(known.self().id(), leader.group))
              .toList();
      requests.onRecord(leader, from, header, ours);
      releases.onRecord(leader, from, ours);
    } else if (from.keeping == Node.Keeping.TABLE && known.masterOf(Peer.of(from)) == from) {
      requests.onClaim(leader, from, header);
    }
  }

  /**
   * Returns null unless this node leads and may write, and the sender is another shard's master.
   */
  private @Nullable LeaderState leaderFacing(Node from, Header header) {
    boolean isFacing =
        known.self().isMaster()
            && known.stored.store().isWritable()
            && header.master().isEmpty()
            && !known.sharesGroupWith(from);
    return isFacing ? known.leader : null;
  }

  private void noteKeeping(Node from, Extensions extensions) {
    boolean hadVoters = from.hasVoters();
    if (extensions.slotRecord().isPresent()) {
      from.keeping = Node.Keeping.RECORD;
    } else if (!extensions.isWithheld()) {
      from.keeping = Node.Keeping.TABLE;
    }
    if (from.hasVoters() != hadVoters) {
      durable.changed();
    }
  }

  private static void note(Node from, Header header, @Nullable SlotRecord record) {
    if (record != null) {
      from.group = record.group();
    }
    Announcement last = from.lastClaim;
    if (!header.master().isEmpty()) {
      from.lastClaim = null;
    } else if (last == null || last.configEpoch() <= header.configEpoch()) {
      from.lastClaim = new Announcement("", header.configEpoch(), header.slots(), null);
    }
  }

  /** Called ten times a second, so that one commit forgets all releases of that time. */
  void tick() {
    followLeaders();
    LeaderState leader = known.leader;
    if (leader == null || !known.self().isMaster() || !known.stored.store().isWritable()) {
      return;
    }
    for (Node node : known.nodes.all()) {
      Announcement claim = node.lastClaim;
      if (claim != null && !known.sharesGroupWith(node)) {
        releases.onClaim(leader, claim);
      }
    }
  }

  /** Points the open slots and the requests at the successors of the masters that they name. */
  private void followLeaders() {
    LeaderState leader = known.leader;
    if (leader == null) {
      return;
    }
    for (int slot : known.slots.open()) {
      follow(known.slots.migratingTo(slot), next -> known.slots.setMigrating(slot, next));
      follow(known.slots.importingFrom(slot), next -> known.slots.setImporting(slot, next));
    }
    leader.negotiation.replaceAll(move -> {
      Node master = move.kind() == Kind.ANSWERED ? null : known.masterOf(move.peer());
      return master == null ? move : move.with(Peer.of(master));
    });
  }

  private void follow(@Nullable Node named, Consumer<Node> change) {
    Node next = named == null ? null : known.masterOf(Peer.of(named));
    if (next != null && next != named) {
      change.accept(next);
      durable.changed();
    }
  }
}
