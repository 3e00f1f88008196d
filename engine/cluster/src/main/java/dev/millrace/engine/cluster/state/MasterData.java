package dev.millrace.engine.cluster.state;

import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this replica has synced with its master, and whether the master has since lost
 * data.
 *
 * <p>A replica can be ahead of its master for two reasons. If the master lost data in a restart,
 * the replica must keep its data. If a failover discarded writes, the replica must roll back. The
 * two cases differ in that a failover raises the master's config epoch. To tell them apart, the
 * replica stores in nodes.conf which epoch the master had at the last sync.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterData {
  private static final Logger LOG = LoggerFactory.getLogger(MasterData.class);

  /** The result of comparing the master's data with this replica's. */
  public enum Finding {
    INTACT,
    /** The master has the same replication history as this replica, but a smaller offset. */
    BEHIND,
    /**
     * The master lost its latest writes and then accepted new ones. Its offset has passed this
     * replica's, but the data differs.
     */
    DIVERGED,
    /**
     * The master appears to have restarted without its data: it has an unrelated replication
     * history and few keys.
     */
    EMPTIED
  }

  /**
   * Whether this replica's master knows that it is a master. If it restarts with a nodes.conf from
   * before its promotion, it believes that it is still a replica.
   */
  private enum Promotion {
    REMEMBERED,
    /**
     * The master described itself as a replica in its last packet. This is not proof yet, because
     * the packet may have been sent before the promotion and delayed.
     */
    DOUBTED,
    FORGOTTEN
  }

  private static final long DOUBT_MILLIS = 1_000;

  private final Nodes nodes;
  private final SlotTable slots;
  private final Host host;
  private OptionalLong syncedEpoch = OptionalLong.empty();
  private Finding finding = Finding.INTACT;
  private boolean pauseRequested;
  private Promotion promotion = Promotion.REMEMBERED;
  private long doubtedSinceMillis;

  MasterData(Nodes nodes, SlotTable slots, Host host) {
    this.nodes = nodes;
    this.slots = slots;
    this.host = host;
  }

  /** Called when this node is assigned a master, whose dataset will replace the local one. */
  void reset() {
    begin(OptionalLong.empty());
    promotion = Promotion.REMEMBERED;
  }

  /** Records that this replica is in sync with a master that has this config epoch. */
  void synced(long epoch) {
    begin(OptionalLong.of(epoch));
  }

  /**
   * Whether this replica is still waiting for its first sync with its master. Until then, the local
   * data may belong to another shard.
   */
  public boolean awaitsSync() {
    return nodes.self().isReplica() && syncedEpoch.isEmpty() && !host.isLinkUp();
  }

  private void begin(OptionalLong epoch) {
    syncedEpoch = epoch;
    finding = Finding.INTACT;
    pauseRequested = false;
  }

  /**
   * Called for each packet from the master.
   *
   * @param deniesPromotion whether the packet says that the master is a replica
   */
  void onPacket(boolean deniesPromotion, long nowMillis) {
    if (!deniesPromotion) {
      promotion = Promotion.REMEMBERED;
    } else if (promotion == Promotion.REMEMBERED) {
      promotion = Promotion.DOUBTED;
      doubtedSinceMillis = nowMillis;
    } else if (promotion == Promotion.DOUBTED && nowMillis - doubtedSinceMillis >= DOUBT_MILLIS) {
      promotion = Promotion.FORGOTTEN;
    }
  }

  /** Whether this replica should take over although its master is up. */
  boolean mustReplaceMaster() {
    if (isLostByMaster()) {
      return finding != Finding.DIVERGED;
    }
    return promotion == Promotion.FORGOTTEN && (syncedEpoch.isPresent() || hasNewestData());
  }

  /**
   * Whether this replica has the newest data in its shard. This decides who takes over after the
   * whole shard was restored from backups, when no replica has synced yet.
   *
   * <p>Returns false until every node of the shard has reported its offset. A node that is down may
   * have newer data, and electing this replica would discard that data.
   */
  private boolean hasNewestData() {
    Node self = nodes.self();
    Node master = self.shard();
    return host.offset() > master.offset
        && nodes.all().stream()
            .filter(node -> node != self && isInOwnShard(node))
            .allMatch(node -> node.dataReceivedMillis != 0 && node.offset <= host.offset())
        && master.slots.stream().anyMatch(slot -> host.keys(slot) > 0);
  }

  /**
   * Whether a node belongs to this shard. This includes a restored node that still names this node
   * as its master.
   */
  private boolean isInOwnShard(Node node) {
    return node.master() == nodes.self() || node.shardId().equals(nodes.self().shardId());
  }

  /**
   * The master's config epoch at the last sync; empty until the first sync with the current master.
   */
  OptionalLong syncedEpoch() {
    return syncedEpoch;
  }

  /**
   * Whether the master has lost data that this replica must keep.
   *
   * <p>If this replica has missed a failover, the result can wrongly be true until the replica
   * learns the new epoch. The mistake is harmless, because the replica cannot win an election with
   * its old epoch.
   */
  boolean isLostByMaster() {
    Node master = nodes.self().master();
    return switch (finding) {
      case INTACT -> false;
      case BEHIND, DIVERGED -> master != null && master.configEpoch <= syncedEpoch.orElseThrow();
      case EMPTIED -> true;
    };
  }

  /**
   * Whether this replica should now ask its master to pause writes, because the master has lost
   * data. Returns true only once for each loss. Otherwise a replica that cannot win the election
   * would block writes again and again.
   */
  boolean shouldPauseMaster() {
    boolean isDue = isLostByMaster() && mustReplaceMaster() && !pauseRequested;
    pauseRequested |= isDue;
    return isDue;
  }

  /**
   * Records the result of comparing the master's data with the local data. Returns true if the
   * master has lost data, so that this replica must refuse to sync.
   */
  public boolean checked(String masterId, Finding found) {
    Node master = nodes.self().master();
    boolean wasLost = isLostByMaster();
    // Once the finding is EMPTIED, keep it. Clients may fill the master with new keys so that it no
    // longer looks empty, but its old data is still lost.
    if (syncedEpoch.isPresent()
        && finding != Finding.EMPTIED
        && master != null
        && master.id().equals(masterId)) {
      finding = found;
    }
    if (isLostByMaster() && !wasLost) {
      LOG.warn(
          "Master {} has restarted {}; refusing to sync with it",
          master,
          found == Finding.EMPTIED ? "without its data" : "with older data");
    }
    return isLostByMaster();
  }

  /**
   * Whether this node's master describes itself as a replica. Such a master may have older data
   * than this node.
   */
  public boolean isMasterInDoubt() {
    return promotion != Promotion.REMEMBERED || nodes.self().shard().isReplica();
  }

  /**
   * Whether the master may have moved to another shard. If so, an unrelated replication history on
   * the master does not prove that it has lost data.
   *
   * <p>This node learns of a move only through the cluster bus, and the replication link may
   * connect before the bus does. So the result is also true until the master's first bus packet
   * arrives.
   */
  public boolean mayHaveLeftShard() {
    return hasOrphanedKeys()
        || (syncedEpoch.isPresent() && nodes.self().shard().dataReceivedMillis == 0);
  }

  /**
   * Whether this replica has keys in slots that its master has abandoned. Those keys may exist
   * nowhere else.
   *
   * <p>A master abandons its slots by becoming a replica or by serving other slots instead. For
   * example, it restarts with a nodes.conf from before its promotion, and so follows its former
   * master, which has since moved to another shard.
   */
  boolean hasOrphanedKeys() {
    Node master = nodes.self().master();
    if (master == null) {
      return false;
    }
    if (master.isReplica()) {
      return slotsWithKeys().anyMatch(slot -> slots.owner(slot) == null);
    }
    return syncedEpoch.isPresent()
        && !host.isLinkUp()
        && slotsWithKeys().noneMatch(slot -> slots.owner(slot) == master && slots.isClaimed(slot))
        && slotsWithKeys().anyMatch(slot -> slots.owner(slot) == master);
  }

  private IntStream slotsWithKeys() {
    return IntStream.range(0, SlotTable.SLOTS).filter(slot -> host.keys(slot) > 0);
  }

  /** What is wrong and how to repair it; empty if nothing is. */
  String fault() {
    Node master = nodes.self().master();
    if (master == null) {
      return "";
    }
    if (isLostByMaster()) {
      return (finding == Finding.DIVERGED
              ? "The master has restarted with older data and has accepted other writes since."
              : "The master has restarted with older data or none.")
          + " Run CLUSTER FAILOVER FORCE here to keep this replica's data, or CLUSTER REPLICATE "
          + master.id()
          + " to keep the master's";
    }
    if (hasOrphanedKeys()) {
      return "The master has left this shard, and no node serves the slots of this replica's keys."
          + " To keep them, run CLUSTER FAILOVER TAKEOVER here and then redis-cli --cluster fix."
          + " To discard them, run CLUSTER REPLICATE";
    }
    return promotion == Promotion.FORGOTTEN ? RestoredPeers.forgottenPromotion(master) : "";
  }
}
