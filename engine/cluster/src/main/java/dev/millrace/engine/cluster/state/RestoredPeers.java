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
   * Whether a master reports being a replica although no failover has replaced it. Accepting that
   * report would leave the slots without an owner, and no replica could be elected to serve them.
   * After a real failover, the node has a greater config epoch and is already recorded as a replica
   * without slots.
   *
   * @param followed the master that the header names, if it is known
   */
  static boolean deniesPromotion(Node from, Header header, @Nullable Node followed) {
    if (header.master().isEmpty() || !from.hasSlots()) {
      return false;
    }
    if (followed != null && followed.master() == from) {
      return true;
    }
    // A master that has given its last slots away follows a node of another shard.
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
   * Warns if a master has restarted with an old nodes.conf. Call this only for a link's first
   * packet, because later packets can be reordered between the inbound and outbound links.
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
   * Counts the slots that the sender owns but does not claim. Returns 0 unless its epoch is
   * outdated.
   */
  static int forgottenSlots(Node from, Header header) {
    if (header.configEpoch() >= from.configEpoch) {
      return 0;
    }
    BitSet forgotten = (BitSet) from.slots.clone();
    if (header.master().isEmpty()) {
      forgotten.andNot(header.slots());
    } else {
      // A master that gave away all its slots may validly follow a master with a lower epoch. The
      // header then lists different slots, so count only the overlap.
      forgotten.and(header.slots());
    }
    return forgotten.cardinality();
  }
}
