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
   * caller must then keep it recorded as a master. Otherwise its slots would have no owner, and no
   * replica could be elected to serve them.
   *
   * <p>A real failover does not trigger this check. In that case the sender has a greater config
   * epoch, and is already recorded as a replica without slots.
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
    // It is normal for a master to become a replica in another shard after giving away its last
    // slots. So only a role change within the same shard is suspect.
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
   * Counts the slots that the sender has forgotten: it is their recorded owner, but does not claim
   * them. Returns 0 unless the packet's config epoch is older than the one recorded for the sender.
   */
  static int forgottenSlots(Node from, Header header) {
    if (header.configEpoch() >= from.configEpoch) {
      return 0;
    }
    BitSet forgotten = (BitSet) from.slots.clone();
    if (header.master().isEmpty()) {
      forgotten.andNot(header.slots());
    } else {
      // The sender describes itself as a replica, so the header lists its master's slots. Any of
      // those that are recorded here as the sender's own count as forgotten. Without such an
      // overlap nothing need be wrong: the sender may have given its slots away and followed a
      // master with a lower epoch.
      forgotten.and(header.slots());
    }
    return forgotten.cardinality();
  }
}
