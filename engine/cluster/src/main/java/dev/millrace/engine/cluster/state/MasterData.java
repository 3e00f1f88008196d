package dev.millrace.engine.cluster.state;

import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether this replica has synced with its master, and whether the master has since lost
 * data.
 *
 * <p>At each sync, the replica stores the master's config epoch in nodes.conf. If the replica later
 * finds itself ahead of the master, that epoch shows why. If the master's epoch has grown, a
 * failover discarded the extra writes, and the replica must roll back. Otherwise the master lost
 * them in a restart, and the replica must keep them.
 *
 * <p>If the master has another history, it may have lost its data, or its clients may have deleted
 * keys while this replica was away. Only a replica that has missed almost none of its writes can
 * tell, so only such a replica replaces it (law L5).
 *
 * <p>Owned by: executor thread.
 */
public final class MasterData {
  private static final Logger LOG = LoggerFactory.getLogger(MasterData.class);

  /** The result of comparing the master's data with this replica's. */
  public enum Finding {
    /** The replication IDs show that the master has all of this replica's writes. */
    INTACT,
    /** Nothing shows a loss, and nothing rules it out. */
    INCONCLUSIVE,
    /** This replica has all of the master's writes, and more. */
    BEHIND,
    /** The master lost its latest writes and then accepted new ones. */
    DIVERGED,
    /** The master seems to have restarted without its data, or with another dataset. */
    FOREIGN,
    /**
     * The master is a Millrace that has started without any data and has accepted no write. It
     * would report if it had run without this replica.
     */
    BLANK;

    private boolean suggestsEmptyRestart() {
      return this == FOREIGN || this == BLANK;
    }
  }

  /** What this replica can tell about a master that seems to have restarted without its data. */
  private enum Standing {
    /** It may have missed the writes that explain the master's dataset. */
    ABSENT,
    /** The same, and a later change of the master's epoch cannot explain that dataset. */
    REFUSING,
    /** It was current until the master's previous process ended. */
    WITNESS
  }

  /**
   * Whether this replica's master remembers being promoted. A master forgets its promotion if it
   * restarts with an old nodes.conf that still lists it as a replica.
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

  private final World world;
  private final Nodes nodes;
  private final SlotTable slots;
  private final Host host;
  private OptionalLong syncedEpoch = OptionalLong.empty();
  private Finding finding = Finding.INTACT;
  private Standing standing = Standing.ABSENT;
  private long foundMillis;
  private final MasterDowntime downtime = new MasterDowntime();

  /** The shard whose master this replica has followed since its start; empty if there is none. */
  private String syncedShard = "";

  private boolean pauseRequested;
  private Promotion promotion = Promotion.REMEMBERED;
  private long doubtedSinceMillis;

  MasterData(World world, Nodes nodes, SlotTable slots, Host host) {
    this.world = world;
    this.nodes = nodes;
    this.slots = slots;
    this.host = host;
  }

  /** Called when this node is assigned a master, whose dataset will replace the local one. */
  void reset(Node master) {
    if (nodes.self().master() == null || !master.shardId().equals(syncedShard)) {
      syncedShard = "";
    }
    begin(OptionalLong.empty());
    downtime.masterChanged();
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

  /** Whether the first link to this master has come up and broken between two checks. */
  boolean hasUnrecordedSync() {
    return syncedEpoch.isEmpty()
        && host.isFollowing()
        && host.facts().linkDownMillis() != ReplicaFacts.UNBOUNDED;
  }

  /** Records that this replica's link to the given master has come up. */
  void linkedTo(Node master) {
    synced(master.configEpoch);
    if (master.isMaster()) {
      syncedShard = master.shardId();
    }
  }

  /**
   * Adds what the cluster knows about the origin of the data. Until the first sync with the current
   * master, the server measures the age against an earlier master. That age counts only if the
   * current master succeeded that one, and the data then lacks every write since that promotion.
   */
  ReplicaFacts relateToMaster(ReplicaFacts facts, long nowMillis) {
    if (syncedEpoch.isPresent() || facts.linkDownMillis() != ReplicaFacts.UNBOUNDED) {
      return facts;
    }
    Node master = nodes.self().shard();
    return master.shardId().equals(syncedShard)
        ? facts.withAgeAtLeast(nowMillis - master.seenAsReplicaMillis)
        : facts.with(Content.NEVER_SYNCED);
  }

  private void begin(OptionalLong epoch) {
    syncedEpoch = epoch;
    finding = Finding.INTACT;
    standing = Standing.ABSENT;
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

  /** Called for each packet from the master, with its {@code cluster_state}. */
  void onState(boolean isServing) {
    // After a reboot of the master's machine, TCP may need a minute to notice. By then the master
    // has accepted writes. A replica without a known age needs its link's history for a failover.
    if (downtime.onPacket(isServing, world.now())
        && host.facts().dataAgeMillis() > MasterDowntime.UNCERTAIN_MILLIS) {
      host.reconnectIfStalled();
    }
  }

  MasterDowntime downtime() {
    return downtime;
  }

  /**
   * Whether this replica has refused a master that may have writes which it has missed. If that
   * master fails, an election would make the choice that is the operator's.
   */
  boolean awaitsOperator() {
    return isLostByMaster() && !mustReplaceMaster();
  }

  /** Whether this replica should take over although its master is up. */
  boolean mustReplaceMaster() {
    if (isLostByMaster()) {
      return finding == Finding.BEHIND || (finding.suggestsEmptyRestart() && isWitness());
    }
    return promotion == Promotion.FORGOTTEN && (syncedEpoch.isPresent() || hasNewestData());
  }

  /**
   * Whether this replica has the newest data in its shard. Used to choose the new master after the
   * whole shard was restored from backups and before any replica has synced.
   *
   * <p>Returns false until every node of the shard has reported its offset. A node that is down may
   * have newer data, which electing this replica would discard.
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
   * Whether the given node is in our shard. A node that names us as its master also counts, because
   * it may have been restored with an old nodes.conf.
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
   * <p>A false positive is possible while this replica has not yet heard of a recent failover. That
   * is harmless: the replica's config epoch is then outdated, so it cannot win an election.
   */
  boolean isLostByMaster() {
    return switch (finding) {
      case INTACT, INCONCLUSIVE -> false;
      case BEHIND, DIVERGED -> isInSyncedEpoch();
      case FOREIGN, BLANK -> standing != Standing.ABSENT || isInSyncedEpoch();
    };
  }

  private boolean isInSyncedEpoch() {
    Node master = nodes.self().master();
    return master != null && master.configEpoch <= syncedEpoch.orElseThrow();
  }

  private boolean isWitness() {
    return standing == Standing.WITNESS;
  }

  /**
   * Whether this replica was current until the master's restart. That needs proof, unless the
   * master has nothing that an election could discard.
   */
  private boolean wasCurrent(boolean isMasterBlank) {
    ReplicaFacts facts = host.facts();
    long lag =
        facts.lagMillis() == ReplicaFacts.UNKNOWN ? facts.linkDownMillis() : facts.lagMillis();
    return isMasterBlank
        ? !downtime.hasServedAlone(lag, facts.lagLimitMillis(), world.now())
        : downtime.coversLag(lag, world.now());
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
    if (syncedEpoch.isPresent() && master != null && master.id().equals(masterId)) {
      if (!finding.suggestsEmptyRestart()) {
        foundMillis = world.now();
      }
      // Clients may have refilled an emptied master, but only its IDs can show that the old data is
      // back.
      if (found != Finding.INCONCLUSIVE || !finding.suggestsEmptyRestart()) {
        finding = found;
      }
      if (!finding.suggestsEmptyRestart()) {
        standing = Standing.ABSENT;
      } else if (wasCurrent(found == Finding.BLANK)) {
        standing = Standing.WITNESS;
      } else if (standing == Standing.ABSENT && isUnexplainedByEpoch(master)) {
        standing = Standing.REFUSING;
      }
    }
    if (isLostByMaster() && !wasLost) {
      LOG.warn("Master {} {}; refusing to sync with it", master, describeFinding());
    }
    return isLostByMaster();
  }

  /**
   * A failover before the finding would explain it, but an epoch also grows when a slot moves. A
   * replica that returns first reads delayed packets, so only a later one shows the epoch.
   */
  private boolean isUnexplainedByEpoch(Node master) {
    return finding == Finding.BLANK
        || (master.dataReceivedMillis - foundMillis >= DOUBT_MILLIS && isInSyncedEpoch());
  }

  /**
   * Whether this node's master describes itself as a replica. Such a master may have older data
   * than this node.
   */
  public boolean isMasterInDoubt() {
    return promotion != Promotion.REMEMBERED || nodes.self().shard().isReplica();
  }

  /**
   * Whether this replica's master may have moved to another shard. Such a master has an unrelated
   * replication history, which must not be mistaken for data loss.
   *
   * <p>Also true until the first cluster bus packet from the master arrives. Only the bus reports a
   * move, and the replication link may connect first.
   */
  public boolean mayHaveLeftShard() {
    return hasOrphanedKeys()
        || (syncedEpoch.isPresent() && nodes.self().shard().dataReceivedMillis == 0);
  }

  /**
   * Whether this replica has keys in slots that its master no longer serves. Those keys may exist
   * nowhere else.
   *
   * <p>This happens if the master has become a replica, or now serves other slots. For example,
   * master B restarts with an old nodes.conf that lists it as a replica of A. If A has since moved
   * to another shard, B follows A there.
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

  /** Completes a sentence about the master that this replica refuses to sync with. */
  public String describeFinding() {
    if (finding == Finding.DIVERGED) {
      return "has restarted with older data and has accepted other writes since";
    }
    if (finding == Finding.BEHIND) {
      return "has restarted with older data";
    }
    return isWitness()
        ? "has restarted without its data"
        : "has another replication history, so it has either lost data or accepted"
            + " writes that this replica has missed";
  }

  /** What is wrong and how to repair it; empty if nothing is. */
  String fault() {
    Node master = nodes.self().master();
    if (master == null) {
      return "";
    }
    if (isLostByMaster()) {
      return "The master "
          + describeFinding()
          + ". Run CLUSTER FAILOVER FORCE here to keep this replica's data, or CLUSTER REPLICATE "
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
