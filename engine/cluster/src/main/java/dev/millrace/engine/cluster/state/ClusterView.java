package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeFlag;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's view of its cluster: nodes, slots and epochs. Each epoch belongs to one master, which
 * usually won it in an election. If two masters claim a slot, the greater epoch wins.
 */
final class ClusterView {
  final Nodes nodes;
  final SlotTable slots;
  final MasterData masterData;
  final OwnPromotion ownPromotion;
  final FirstSync firstSync = new FirstSync();
  final AbandonedSlots abandonedSlots;
  final OpenSlots openSlots;
  final MasterImports masterImports = new MasterImports();
  final StoredRecord stored = new StoredRecord();

  /** Null unless this node has voters and leads its shard. */
  @Nullable LeaderState leader;

  /** What a leader announces instead of its table, which may be uncommitted; otherwise null. */
  @Nullable Announcement announced;

  /** Whether an earlier release wrote nodes.conf, and this node has not been elected since. */
  boolean isFileOfEarlierRelease;

  /**
   * True while this node has announced ownership of imported slots and awaits the outcome. This
   * node must not raise its config epoch meanwhile. If the announcement arrives too late, the
   * migration source must be able to win with a greater epoch (see {@link Handoffs}).
   */
  boolean hasReservedEpoch;

  /** The greatest epoch seen from any node. */
  long currentEpoch;

  /** The last epoch in which this node voted. */
  long lastVoteEpoch;

  /** The number of masters with slots; a majority of them is a quorum. */
  int size = 1;

  ClusterView(World world, Host host) {
    nodes = new Nodes(world);
    ownPromotion = new OwnPromotion(nodes);
    slots = new SlotTable(nodes, host::leftShard);
    masterData = new MasterData(world, nodes, slots, host);
    abandonedSlots = new AbandonedSlots(nodes, slots);
    openSlots = new OpenSlots(nodes, slots);
  }

  Node self() {
    return nodes.self();
  }

  /** What this node says about itself on the cluster bus. */
  Announcement announcement() {
    Node self = self();
    if (announced != null && self.isMaster()) {
      return announced;
    }
    Node master = self.master();
    Node owner = self.shard();
    return new Announcement(
        master == null ? "" : master.id(), owner.configEpoch, owner.slots, null);
  }

  /**
   * Once a shard has a {@link SlotRecord}, only its leader may take slots or a new epoch. A node
   * that is restored from a backup, and knows no other node yet, will not adopt its record.
   */
  boolean mayChangeOwnState() {
    SlotRecord record = leader == null ? stored.get() : null;
    return record == null || (nodes.all().size() == 1 && !record.author().equals(self().id()));
  }

  /** Whether a node is in this leader's consensus group, or was in it when it was last heard. */
  boolean sharesGroupWith(Node node) {
    return leader != null && !node.group.isEmpty()
        ? node.group.equals(leader.group)
        : node.hasVoters() && node.shardId().equals(self().shardId());
  }

  /** The current master of another shard, as far as it is known here; null if none is. */
  @Nullable Node masterOf(SlotMove.Peer peer) {
    Node named = nodeOf(peer);
    Node master = named == null ? null : named.shard();
    for (Node node : nodes.all()) {
      Announcement claim = node.lastClaim;
      if (claim != null
          && peer.is(node)
          && (master == null || claim.configEpoch() > master.configEpoch)) {
        master = node;
      }
    }
    return master == self() ? null : master;
  }

  /** The node that a move names or, once that is forgotten, another node of its shard. */
  private @Nullable Node nodeOf(SlotMove.Peer peer) {
    Node named = nodes.find(peer.node());
    return named != null
        ? named
        : nodes.all().stream()
            .filter(node -> node.shardId().equals(peer.shardId()))
            .findFirst()
            .orElse(null);
  }

  /**
   * Like {@link #masterOf}, and notes the group, by which that node's successors are recognized.
   */
  @Nullable Node adoptPeer(SlotMove.Peer peer) {
    Node node = nodeOf(peer);
    if (node != null && node.group.isEmpty()) {
      node.group = peer.group();
    }
    return masterOf(peer);
  }

  /** The number of masters needed for a quorum. */
  int majority() {
    return size / 2 + 1;
  }

  /** The other masters that have slots. */
  Stream<Node> otherVoters() {
    return nodes.all().stream()
        .filter(node -> node != self() && node.isMaster() && node.hasSlots());
  }

  /** Raises the current epoch to at least this value. */
  void observeEpoch(long epoch) {
    currentEpoch = Math.max(currentEpoch, epoch);
  }

  /**
   * Removes a node and all references to it. With voters, a slot stays open while any node of the
   * other shard is known, because that shard has some of its keys.
   */
  void forget(Node gone) {
    SlotMove.Peer peer = SlotMove.Peer.of(gone);
    slots.freeAllOf(gone);
    ownPromotion.forget(gone);
    nodes.remove(gone);
    slots.replacePeer(gone, () -> stored.isKept() ? adoptPeer(peer) : null);
  }

  /** Bumps this node's config epoch without consensus. */
  void takeNextEpoch() {
    raiseEpochTo(currentEpoch + 1);
  }

  /** Raises this node's config epoch to at least the given value. */
  void raiseEpochTo(long epoch) {
    observeEpoch(epoch);
    if (mayChangeOwnState()) {
      self().configEpoch = Math.max(self().configEpoch, epoch);
    }
  }

  /** Whether this node's config epoch is the greatest in the cluster. */
  boolean hasGreatestEpoch() {
    long own = self().configEpoch;
    return own != 0 && own == Math.max(nodes.greatestConfigEpoch(), currentEpoch);
  }

  /** Whether the given node is in the same shard as this node. */
  boolean isInOwnShard(Node owner) {
    return owner.shard() == self().shard();
  }

  /** Whether a redirect can succeed: the owner has an address and still serves the slot. */
  boolean isAvailable(int slot, Node owner) {
    return owner == self() || (owner.hasAddress() && !abandonedSlots.contains(slot));
  }

  /** Recounts the masters with slots, and returns how many of them are healthy. */
  int countMasters() {
    size = 0;
    int working = 0;
    for (Node node : nodes.all()) {
      if (node.isMaster() && node.hasSlots()) {
        size++;
        working += node.is(NodeFlag.SUSPECTED) || node.hasFailed() ? 0 : 1;
      }
    }
    return working;
  }
}
