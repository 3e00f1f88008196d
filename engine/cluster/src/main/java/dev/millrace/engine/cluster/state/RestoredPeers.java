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
   * Whether a master claims to be a replica although no failover has replaced it. Believing it
   * would leave the slots without an owner, and its replicas unable to stand for them. After a real
   * failover its config epoch has grown, and it has already been made a replica without slots.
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

  /** The fault text, with its remedy, for a master that has forgotten its promotion. */
  static String forgottenPromotion(Node master) {
    return "Master "
        + master.id()
        + " has restarted as a replica with an old nodes.conf. Unless a node takes over by itself,"
        + " run CLUSTER FAILOVER TAKEOVER on the node of its shard that has the newest data";
  }

  /**
   * Checks only a link's first packet, because later ones can be reordered across the two links.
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

  /** Counts the node's slots that it disowns in a packet with an outdated config epoch. */
  static int forgottenSlots(Node from, Header header) {
    if (header.configEpoch() >= from.configEpoch) {
      return 0;
    }
    BitSet forgotten = (BitSet) from.slots.clone();
    if (header.master().isEmpty()) {
      forgotten.andNot(header.slots());
    } else {
      // An emptied master may follow one with a lower epoch, but that one has other slots.
      forgotten.and(header.slots());
    }
    return forgotten.cardinality();
  }
}
