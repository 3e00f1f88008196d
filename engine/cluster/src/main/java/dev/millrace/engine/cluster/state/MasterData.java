package dev.millrace.engine.cluster.state;

import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this replica holds its master's data, and whether that master has lost some of it.
 *
 * <p>A replica can also be ahead of its master because a failover has discarded writes, and must
 * then roll back. The config epoch tells the two cases apart: a promotion raises it, and a restart
 * does not. So nodes.conf stores the master's config epoch at the last sync.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterData {
  private static final Logger LOG = LoggerFactory.getLogger(MasterData.class);

  /** The result of comparing the master's data with this replica's. */
  public enum Finding {
    INTACT,
    /** The master has the same history but a smaller offset. */
    BEHIND,
    /** The master has lost part of the stream, and has since written more than it lost. */
    DIVERGED,
    /** The master has an unrelated stream, and few keys. */
    EMPTIED
  }

  /** Whether the master remembers its promotion. It does not if its nodes.conf is too old. */
  private enum Promotion {
    REMEMBERED,
    /** One packet proves nothing, because it may have been sent before the promotion. */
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

  /** Whether this replica has never synced with its master, and may have another shard's data. */
  public boolean isAwaited() {
    return nodes.self().isReplica() && syncedEpoch.isEmpty() && !host.isLinkUp();
  }

  private void begin(OptionalLong epoch) {
    syncedEpoch = epoch;
    finding = Finding.INTACT;
    pauseRequested = false;
  }

  /** Called for each packet from the master, with whether the master claims to be a replica. */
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
   * For a shard that was restored as a whole, in which no replica has synced with the master. A
   * node that is down may have newer data, and would have to discard it after an election.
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

  /** Also true for nodes that have the roles from before the failover. */
  private boolean isOfThisShard(Node node) {
    return node.master() == nodes.self() || node.shardId().equals(nodes.self().shardId());
  }

  /** Empty until the dataset comes from the current master. */
  OptionalLong syncedEpoch() {
    return syncedEpoch;
  }

  /**
   * Whether the master has lost data that this replica must keep. A replica that has missed a
   * promotion wins no votes under the old epoch, and the result changes once it learns the new
   * epoch.
   */
  boolean isLostByMaster() {
    Node master = nodes.self().master();
    return switch (finding) {
      case INTACT -> false;
      case BEHIND, DIVERGED -> master != null && master.configEpoch <= syncedEpoch.orElseThrow();
      case EMPTIED -> true;
    };
  }

  /** True only once for each loss: a replica that cannot win must not block its master's writes. */
  boolean shouldPauseMaster() {
    boolean isDue = isLostByMaster() && mustReplaceMaster() && !pauseRequested;
    pauseRequested |= isDue;
    return isDue;
  }

  /** Records the outcome of a check of a master, and returns whether to refuse the sync. */
  public boolean checked(String masterId, Finding found) {
    Node master = nodes.self().master();
    boolean wasLost = isLostByMaster();
    // EMPTIED is sticky, however many new keys the master gets.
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

  /** Whether the master claims to be a replica, so that its data may be older than this one's. */
  public boolean isMasterInDoubt() {
    return promotion != Promotion.REMEMBERED || nodes.self().shard().isReplica();
  }

  /**
   * Whether a master with an unrelated history may now be serving another shard. Only the cluster
   * bus reveals that, and the replication link may connect first.
   */
  public boolean mayHaveLeftShard() {
    return hasOrphanedKeys() || (syncedEpoch.isPresent() && nodes.self().shard().heardMillis == 0);
  }

  /**
   * Whether the master has left slots without an owner, whose keys may now exist only here. It has
   * become a replica, or it serves other slots. Either happens after a master has restarted with a
   * nodes.conf from before its promotion, when its former master has joined another shard.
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
