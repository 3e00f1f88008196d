package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeFlag;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replica migration: moves a replica from the master with the most replicas to a master that has
 * none left. Among the eligible replicas, the one with the smallest node ID moves.
 */
final class ReplicaMigration {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMigration.class);

  /**
   * How long a master must be without replicas before a replica migrates to it. After a failover,
   * this gives the shard's other replicas time to attach to the new master.
   */
  private static final long ORPHANED_MILLIS = 5_000;

  private static final int DONOR_REPLICAS_MIN = 2;

  private final World world;
  private final Settings settings;
  private final ClusterView known;
  private final Condition condition;
  private final Roles roles;

  ReplicaMigration(
      World world, Settings settings, ClusterView known, Condition condition, Roles roles) {
    this.world = world;
    this.settings = settings;
    this.known = known;
    this.condition = condition;
    this.roles = roles;
  }

  /** Checks whether this replica should migrate, and if so switches its master. */
  void check() {
    Node self = known.self();
    Node master = self.master();
    long maxReplicas = 0;
    Node orphan = null;
    for (Node node : known.nodes.all()) {
      if (isOrphan(node)) {
        node.orphanedMillis = node.orphanedMillis == 0 ? world.now() : node.orphanedMillis;
        orphan = orphan == null ? node : orphan;
      } else {
        node.orphanedMillis = 0;
      }
      if (node.isMaster() && !node.hasFailed()) {
        maxReplicas = Math.max(maxReplicas, node.workingReplicas());
      }
    }
    if (orphan == null
        || master == null
        || !settings.allowReplicaMigration()
        || !condition.isOk()
        || maxReplicas < DONOR_REPLICAS_MIN
        || master.workingReplicas() != maxReplicas
        || healthyReplicas(master) <= settings.migrationBarrier()
        || self != lowestIdCandidate(maxReplicas)
        || world.now() - orphan.orphanedMillis <= ORPHANED_MILLIS) {
      return;
    }
    LOG.info("Migrating to orphaned master {} from master {}", orphan, master);
    roles.follow(orphan);
  }

  private static boolean isOrphan(Node node) {
    return node.isMaster()
        && !node.hasFailed()
        && node.hasSlots()
        && node.is(NodeFlag.TAKES_REPLICAS)
        && node.workingReplicas() == 0;
  }

  private static long healthyReplicas(Node master) {
    return master.replicas().stream().filter(replica -> !replica.isFailing()).count();
  }

  private @Nullable Node lowestIdCandidate(long replicas) {
    Node first = null;
    for (Node node : known.nodes.all()) {
      Node master = node.master();
      if (master != null
          && master.workingReplicas() == replicas
          && (first == null || node.id().compareTo(first.id()) < 0)) {
        first = node;
      }
    }
    return first;
  }
}
