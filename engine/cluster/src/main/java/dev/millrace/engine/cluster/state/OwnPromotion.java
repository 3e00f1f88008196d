package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Header;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this node has forgotten its own promotion, because it restarted with an older
 * nodes.conf. The node then runs as a replica, while the cluster considers it the master. It finds
 * out from its replicas, whose packets carry their master's config epoch and slots.
 *
 * <p>The node with the newest data then becomes the master. Either this node resumes the role, or a
 * replica wins an election ({@link MasterData}).
 */
final class OwnPromotion {
  /**
   * When a peer reports that this replica is really the master, this node waits this long before it
   * becomes the master again. The report could be a delayed packet from before a role change.
   */
  private static final long RESUME_DELAY_MILLIS = 3_000;

  /** This node's config epoch and slots, as reported by one of its replicas. */
  record Role(long configEpoch, BitSet slots) {}

  private final Nodes nodes;
  private final Map<Node, Role> followers = new HashMap<>();
  private long firstReportMillis;

  OwnPromotion(Nodes nodes) {
    this.nodes = nodes;
  }

  /**
   * Checks whether a packet's sender treats this node as its master. Runs before other packet
   * handling.
   */
  void onPacket(Node from, Header header, long nowMillis) {
    Node self = nodes.self();
    Node master = self.master();
    if (master == null
        || !header.master().equals(self.id())
        || header.configEpoch() <= Math.max(self.configEpoch, master.configEpoch)
        || !header.slots().intersects(master.slots)) {
      followers.remove(from);
      return;
    }
    if (followers.isEmpty()) {
      firstReportMillis = nowMillis;
    }
    followers.put(from, new Role(header.configEpoch(), header.slots()));
  }

  /** Called when this node gets a new role or a new master. */
  void clear() {
    followers.clear();
  }

  void forget(Node gone) {
    followers.remove(gone);
  }

  boolean isForgotten() {
    return !followers.isEmpty();
  }

  boolean isReportedBy(Node node) {
    return followers.containsKey(node);
  }

  /**
   * Returns the config epoch and slots that this node needs to become the master again. Returns
   * null until that is safe: every other node of the shard must name this node as its master, and
   * none may have a greater replication offset.
   */
  @Nullable Role toResume(long ownOffset, long nowMillis) {
    Node self = nodes.self();
    if (followers.isEmpty() || nowMillis - firstReportMillis < RESUME_DELAY_MILLIS) {
      return null;
    }
    Node master = self.shard();
    boolean hasNewestData =
        Stream.of(Stream.of(master), master.replicas().stream(), self.replicas().stream())
            .flatMap(members -> members)
            .allMatch(node -> node == self || (isReportedBy(node) && node.offset <= ownOffset));
    return hasNewestData ? followers.get(master) : null;
  }

  /** What is wrong and how to repair it; empty if nothing is. */
  String fault() {
    return isForgotten()
        ? "This node is the master of its shard but has restarted as a replica with an old"
            + " nodes.conf. Unless a node takes over by itself, run CLUSTER FAILOVER TAKEOVER on"
            + " the one with the newest data"
        : "";
  }
}
