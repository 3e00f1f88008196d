package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Header;
import java.util.BitSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a master that has restarted with an old nodes.conf, and so no longer serves slots that
 * it owns. Only the other nodes can tell. Unless a synced replica takes over, the operator must
 * choose the data to go on with.
 */
final class RestoredPeers {
  private static final Logger LOG = LoggerFactory.getLogger(RestoredPeers.class);

  private RestoredPeers() {}

  /** Checks the first packet of a link. A later one may just have been overtaken on the other. */
  static void check(Node from, Header header) {
    int slots = forgottenSlots(from, header);
    if (slots > 0) {
      LOG.warn(
          "Master {} has restarted with an old nodes.conf (configEpoch {}, was {}) and does not"
              + " serve {} of its slots. Unless a replica takes over, {}",
          from,
          header.configEpoch(),
          from.configEpoch,
          slots,
          header.master().isEmpty()
              ? "run redis-cli --cluster fix"
              : "run CLUSTER FAILOVER TAKEOVER on the node of its shard that has the newest data");
    }
  }

  /** How many of a node's slots it disowns under an epoch that it has already left behind. */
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
