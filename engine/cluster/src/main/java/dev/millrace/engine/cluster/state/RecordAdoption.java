package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotRecord.Basis;
import dev.millrace.engine.cluster.wire.NodeFlag;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a newly elected leader the slots of its shard's {@link SlotRecord}, whatever its own table
 * says. If there is no current record, the table stays, and the first record is built from it.
 *
 * <p>Owned by: executor thread.
 */
public final class RecordAdoption {
  private static final Logger LOG = LoggerFactory.getLogger(RecordAdoption.class);

  private final World world;
  private final Host host;
  private final ClusterView known;
  private final Roles roles;
  private final DurableState durable;
  private final RecordKeeper keeper;

  RecordAdoption(
      World world,
      Host host,
      ClusterView known,
      Roles roles,
      DurableState durable,
      RecordKeeper keeper) {
    this.world = world;
    this.host = host;
    this.known = known;
    this.roles = roles;
    this.durable = durable;
    this.keeper = keeper;
  }

  /**
   * Called at an election, before this node appends anything to the stream or serves a command.
   *
   * @param forcedEpoch the consensus epoch of the group's creation or of its last forced takeover
   */
  public void elected(String group, long leaderEpoch, long forcedEpoch) {
    deposed();
    keeper.holdAnnouncement();
    LeaderState leader = new LeaderState(group, leaderEpoch, host.offset());
    known.leader = leader;
    SlotRecord record = known.stored.get();
    if (record != null && record.group().equals(group)) {
      // Even an outdated request may have been granted, and no other node would take those slots.
      leader.negotiation.addAll(record.negotiation());
      leader.lastRequest = record.lastRequest();
      boolean isForced = record.leaderEpoch() < forcedEpoch || leaderEpoch == forcedEpoch;
      if (isCurrent(record, isForced)) {
        leader.mayLackSlots = isForced;
        adopt(record, leader);
      } else {
        LOG.info("The shard's slot record is outdated; rebuilding it from this node's table");
      }
    }
    known.isFileOfEarlierRelease = false;
    // The record precedes all writes, so that a successor can tell that this leader kept one.
    keeper.changed();
    keeper.endOfRound();
    known.stored.store().loadCopies(known.self().slots);
  }

  private boolean isCurrent(SlotRecord record, boolean isForced) {
    Node self = known.self();
    boolean isOwn = record.author().equals(self.id());
    // An earlier release keeps no record. As a leader it leaves later commands in the stream, or,
    // if it had no follower and moved only empty slots, at least its own nodes.conf.
    RecordStore store = known.stored.store();
    if (!(store.endsUnder(record.replicationId()) || store.endsUnderSentKeys())
        || (isOwn && known.isFileOfEarlierRelease)) {
      return false;
    }
    if (!isOwn && known.nodes.all().size() == 1) {
      // The cluster in which the record was written is not this node's any more.
      return false;
    }
    // A forced takeover may promote a node that was behind, or that was started on a backup.
    return !isForced
        || (known.nodes.find(record.author()) != null
            && record.configEpoch() >= self.shard().configEpoch);
  }

  private void adopt(SlotRecord record, LeaderState leader) {
    Node self = known.self();
    Node author = Objects.requireNonNullElse(known.nodes.find(record.author()), self);
    boolean isSuccessor = !record.author().equals(self.id()) || !self.isMaster();
    List<Node> former = List.of(self, self.shard(), author);
    leader.basis =
        leader.mayLackSlots && record.basis() == Basis.COMPLETE ? Basis.PARTIAL : record.basis();
    roles.markMaster(self);
    self.shardId(record.shardId());
    known.openSlots.masterClosedAll();
    known.slots.clearMigrations();
    BitSet released = leader.slots(Kind.RELEASED::equals);
    for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
      Node owner = known.slots.owner(slot);
      if (record.slots().get(slot)) {
        inherit(slot, laterOwner(slot, record, former));
      } else if (owner != null
          && former.contains(owner)
          && ((owner == self && !leader.mayLackSlots)
              || leader.basis == Basis.COMPLETE
              || released.get(slot))) {
        known.slots.free(slot);
      }
    }
    record.moves().forEach(this::resume);
    known.raiseEpochTo(record.configEpoch());
    if (isSuccessor) {
      known.takeNextEpoch();
    }
    LOG.info(
        "Leading the shard with the {} slots of its committed record, and configEpoch {}",
        self.slots.cardinality(),
        self.configEpoch);
    durable.changed();
  }

  private void inherit(int slot, @Nullable Node laterOwner) {
    Node owner = Objects.requireNonNullElse(laterOwner, known.self());
    if (known.slots.owner(slot) != owner) {
      known.slots.assign(slot, owner);
    }
    known.slots.claimed(slot, true);
    if (laterOwner != null) {
      host.drop(slot);
    }
  }

  /**
   * Returns the master that has taken a slot since the record was written, or null. A master that
   * keeps no record does that without asking, and so does an operator.
   */
  private @Nullable Node laterOwner(int slot, SlotRecord record, List<Node> former) {
    for (Node node : known.nodes.all()) {
      Announcement heard = node.lastClaim;
      // The table may combine a node's new epoch with its old slots; a packet cannot.
      boolean isLater =
          heard != null && node.keeping == Node.Keeping.RECORD
              ? heard.configEpoch() > record.configEpoch() && heard.slots().get(slot)
              : known.slots.claimant(slot, record.configEpoch()) == node;
      if (isLater && !former.contains(node) && !known.sharesGroupWith(node)) {
        return node;
      }
    }
    return null;
  }

  private void resume(SlotMove move) {
    Node peer = move.kind() == Kind.ANSWERED ? null : find(move.peer());
    if (peer == null) {
      return;
    }
    for (int slot : move.slots().stream().toArray()) {
      boolean isOwn = known.self().slots.get(slot);
      if (move.kind() == Kind.MIGRATING && isOwn) {
        known.slots.setMigrating(slot, peer);
      } else if (move.kind() == Kind.IMPORTING) {
        known.slots.setImporting(slot, peer);
      } else if (move.kind() == Kind.RELEASED && known.slots.owner(slot) == null) {
        known.slots.assign(slot, peer);
        known.slots.claimed(slot, false);
      }
    }
  }

  /**
   * Returns the peer's current master, adding it if it is unknown; null if its shard is forgotten.
   */
  private @Nullable Node find(SlotMove.Peer peer) {
    if (known.nodes.find(peer.node()) == null && !known.nodes.isForgotten(peer.node())) {
      Node node = new Node(peer.node(), EnumSet.of(NodeFlag.MASTER), world.now());
      node.address(peer.address());
      node.shardId(peer.shardId());
      node.needsMeet = true;
      known.nodes.add(node);
    }
    return known.adoptPeer(peer);
  }

  /**
   * Takes back the slots, the epoch and the role that this node has not committed as the leader.
   * Does nothing if it does not lead.
   */
  public void deposed() {
    if (known.leader == null) {
      return;
    }
    Node self = known.self();
    Announcement committed = known.announcement();
    Node master = known.nodes.find(committed.master());
    if (self.isMaster()) {
      for (int slot : self.slots.stream().toArray()) {
        if (master != null && master.isMaster() && committed.slots().get(slot)) {
          known.slots.assign(slot, master);
        } else if (!committed.master().isEmpty() || !committed.slots().get(slot)) {
          known.slots.free(slot);
        }
      }
      self.configEpoch = committed.configEpoch();
      if (master != null) {
        roles.follow(master);
      }
      durable.changed();
    }
    keeper.deposed();
  }

  /** Whether this leader knows all slots of its shard, so that it takes none from the table. */
  public boolean isComplete() {
    return known.leader != null && known.leader.basis == Basis.COMPLETE && known.self().isMaster();
  }

  /** On a former leader, gives up the slots once it has its successor's complete record. */
  public void yieldTo(Node leader) {
    SlotRecord record = known.stored.get();
    Node self = known.self();
    if (record == null
        || !self.hasSlots()
        || record.basis() != Basis.COMPLETE
        || !record.author().equals(leader.id())) {
      return;
    }
    roles.markMaster(leader);
    for (int slot : self.slots.stream().toArray()) {
      if (record.slots().get(slot)) {
        known.slots.assign(slot, leader);
      } else {
        known.slots.free(slot);
      }
    }
    durable.changed();
  }
}
