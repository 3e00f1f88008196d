package dev.millrace.engine.cluster.state;

import java.util.OptionalLong;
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

  /** What a replica finds when it compares its master with itself. */
  public enum Finding {
    INTACT,
    /** The master has less of the same replication stream. */
    BEHIND,
    /** The master has an unrelated stream, and few keys. */
    EMPTIED
  }

  /** Whether the master knows that it is one. It does not if its nodes.conf is too old. */
  private enum Promotion {
    REMEMBERED,
    /** One packet proves nothing: it may have been under way since before the promotion. */
    DOUBTED,
    FORGOTTEN
  }

  private static final long DOUBT_MILLIS = 1_000;

  private final Nodes nodes;
  private OptionalLong syncedEpoch = OptionalLong.empty();
  private Finding finding = Finding.INTACT;
  private boolean pauseRequested;
  private Promotion promotion = Promotion.REMEMBERED;
  private long doubtedSinceMillis;

  MasterData(Nodes nodes) {
    this.nodes = nodes;
  }

  /** This node was given a master, whose dataset is to replace its own. */
  void reset() {
    begin(OptionalLong.empty());
  }

  /** This replica is in sync with a master that has this config epoch. */
  void synced(long epoch) {
    begin(OptionalLong.of(epoch));
  }

  private void begin(OptionalLong epoch) {
    syncedEpoch = epoch;
    finding = Finding.INTACT;
    pauseRequested = false;
    promotion = Promotion.REMEMBERED;
  }

  /** A packet of the master has arrived, in which it may claim to follow its own replica. */
  void heard(boolean followsOwnReplica, long nowMillis) {
    if (!followsOwnReplica) {
      promotion = Promotion.REMEMBERED;
    } else if (promotion == Promotion.REMEMBERED) {
      promotion = Promotion.DOUBTED;
      doubtedSinceMillis = nowMillis;
    } else if (promotion == Promotion.DOUBTED && nowMillis - doubtedSinceMillis >= DOUBT_MILLIS) {
      promotion = Promotion.FORGOTTEN;
      LOG.warn(
          "Master {} has restarted as a replica, with an old nodes.conf; a replica must replace it",
          nodes.self().master());
    }
  }

  /** Whether this replica should take over although its master is up. */
  boolean mustReplaceMaster() {
    return isLostByMaster() || (promotion == Promotion.FORGOTTEN && syncedEpoch.isPresent());
  }

  /** Empty until the dataset comes from the current master. */
  OptionalLong syncedEpoch() {
    return syncedEpoch;
  }

  /**
   * Whether this replica must keep its data. If it has missed a promotion, it wins no votes under
   * the old epoch, and the answer changes as soon as it hears of the new one.
   */
  boolean isLostByMaster() {
    Node master = nodes.self().master();
    return switch (finding) {
      case INTACT -> false;
      case BEHIND -> master != null && master.configEpoch <= syncedEpoch.orElseThrow();
      case EMPTIED -> true;
    };
  }

  /** True only once for each loss: a replica that cannot win must not block its master's writes. */
  boolean shouldPauseMaster() {
    boolean isDue = isLostByMaster() && !pauseRequested;
    pauseRequested |= isDue;
    return isDue;
  }

  /** Records the outcome of a check of a master, and returns whether to refuse the sync. */
  public boolean checked(String masterId, Finding found) {
    Node master = nodes.self().master();
    boolean wasLost = isLostByMaster();
    // An emptied master stays so, however many new keys it gets.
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
}
