package dev.millrace.engine.cluster.state;

import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this replica has synced with its master, and whether the master has since lost
 * data.
 *
 * <p>A replica can be ahead of its master for two reasons. Either the master lost data in a
 * restart, or a failover discarded writes and the replica must roll back. Only a failover raises
 * the config epoch, so nodes.conf stores the master's config epoch as of the last sync.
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
    /** The master has an unrelated replication history and few keys. */
    EMPTIED
  }

  /**
   * Whether the master knows that it was promoted. A restart with an old nodes.conf makes it
   * forget.
   */
  private enum Promotion {
    REMEMBERED,
    /**
     * The master's last packet says that it is a replica. That may just be a delayed packet from
     * before its promotion.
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
  public boolean isAwaited() {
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
  void heard(boolean deniesPromotion, long nowMillis) {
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
   * Whether this replica has the newest data in its shard. This matters after the whole shard was
   * restored, when no replica has synced yet. The result is false until every node of the shard has
   * reported its offset. A node that is down may have newer data, which an election would discard.
   */
  private boolean hasNewestData() {
    Node self = nodes.self();
    Node master = self.shard();
    return host.offset() > master.offset
        && nodes.all().stream()
            .filter(node -> node != self && isOfThisShard(node))
            .allMatch(node -> node.heardMillis != 0 && node.offset <= host.offset())
        && master.slots.stream().anyMatch(slot -> host.keys(slot) > 0);
  }

  /**
   * Whether a node is in this shard, even if it still reports its role from before the failover.
   */
  private boolean isOfThisShard(Node node) {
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
   * <p>The result can be a false positive if this replica has missed a failover. That is harmless,
   * because the replica wins no votes with its old epoch. The result is corrected once the replica
   * learns the new epoch.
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

  /** Records the result of checking the master's data, and returns whether to refuse the sync. */
  public boolean checked(String masterId, Finding found) {
    Node master = nodes.self().master();
    boolean wasLost = isLostByMaster();
    // Never overwrite EMPTIED. The master may get many new keys, but its old data is still lost.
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
   * Whether the master reports being a replica, in which case its data may be older than the local
   * data.
   */
  public boolean isMasterInDoubt() {
    return promotion != Promotion.REMEMBERED || nodes.self().shard().isReplica();
  }

  /**
   * Whether the master may have moved to another shard. A move would explain why the master has an
   * unrelated replication history. Only the cluster bus reveals a move, and the replication link
   * may connect first. So a move also counts as possible until the master's first bus packet
   * arrives.
   */
  public boolean mayHaveLeftShard() {
    return hasOrphanedKeys() || (syncedEpoch.isPresent() && nodes.self().shard().heardMillis == 0);
  }

  /**
   * Whether this replica has keys in slots that its master has abandoned. Those keys may exist
   * nowhere else. The master has either become a replica or now serves other slots. This happens
   * when a promoted node restarts with an old nodes.conf and follows its former master into another
   * shard.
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
