package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Header;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a master that has restarted with an old nodes.conf, and so no longer serves slots that
 * it owns.
 */
final class RestoredPeers {
  private static final Logger LOG = LoggerFactory.getLogger(RestoredPeers.class);

  private RestoredPeers() {}

  /**
   * Whether a master describes itself as a replica, although no failover has replaced it. The
   * caller must then keep treating that node as a master. Otherwise its slots would have no owner,
   * and no replica could be elected to serve them.
   *
   * <p>Returns false after a real failover. The old master then sends a greater config epoch, so
   * this node has already recorded it as a replica without slots.
   *
   * @param followed the node that the sender names as its master; null if unknown
   */
  static boolean deniesPromotion(Node from, Header header, @Nullable Node followed) {
    if (header.master().isEmpty() || !from.hasSlots()) {
      return false;
    }
    if (followed != null && followed.master() == from) {
      return true;
    }
    // A master may give away its last slots and become a replica in another shard, which is normal.
    // Suspect an old nodes.conf only if it has become a replica in its own shard.
    boolean isSameShard = followed == null || followed.shardId().equals(from.shardId());
    return isSameShard && forgottenSlots(from, header) > 0;
  }

  /**
   * Returns the fault message and remedy for a master that restarted with a pre-promotion
   * nodes.conf.
   */
  static String forgottenPromotion(Node master) {
    return "Master "
        + master.id()
        + " has restarted as a replica with an old nodes.conf. Unless a node takes over by itself,"
        + " run CLUSTER FAILOVER TAKEOVER on the node of its shard that has the newest data";
  }

  /**
   * Logs a warning if a master has restarted with an old nodes.conf. Call this only for the first
   * packet of a link. Later packets could cause a false alarm: each peer has two links, so a newer
   * packet on one can overtake an older packet on the other.
   */
  static void check(Node from, Header header) {
    int slots = forgottenSlots(from, header);
    if (slots > 0) {
      LOG.warn(
          "Master {} has restarted with an old nodes.conf (configEpoch {}, was {}) and does not"
              + " serve {} of its slots",
          from,
          header.configEpoch(),
          from.configEpoch,
          slots);
    }
  }

  /**
   * Counts the slots that a peer has forgotten by restarting with an old nodes.conf. Our slot table
   * assigns these slots to the peer, but its packet does not. Returns 0 unless the peer's config
   * epoch has gone backwards.
   */
  static int forgottenSlots(Node from, Header header) {
    if (header.configEpoch() >= from.configEpoch) {
      return 0;
    }
    BitSet forgotten = (BitSet) from.slots.clone();
    if (header.master().isEmpty()) {
      forgotten.andNot(header.slots());
    } else {
      // The sender says that it is a replica, so the header lists its master's slots. Count only
      // the listed slots that our slot table assigns to the sender. The sender may have given its
      // other slots away on purpose, before following a master with a lower epoch.
      forgotten.and(header.slots());
    }
    return forgotten.cardinality();
  }
}
