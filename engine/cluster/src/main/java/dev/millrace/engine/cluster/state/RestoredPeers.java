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
   * Whether a master says that it is a replica, although no failover has replaced it. The caller
   * must not accept that role. The slots would be left without an owner, and no replica could be
   * elected to serve them.
   *
   * <p>A real failover looks different. The sender then has a greater config epoch, and is already
   * recorded as a replica without slots.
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
    // Following a node of another shard is legitimate: a master does that after it has given away
    // its last slots.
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
   * Logs a warning if a master has restarted with an old nodes.conf. Call this only for a link's
   * first packet. A later packet can look outdated merely because a packet on the peer's other link
   * has overtaken it.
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
      // The sender says that it is a replica, so the header lists its master's slots. Count only
      // those that are recorded as the sender's own. If there are none, the sender may simply have
      // given its slots away and followed a master with a lower epoch.
      forgotten.and(header.slots());
    }
    return forgotten.cardinality();
  }
}
