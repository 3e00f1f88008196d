package dev.millrace.engine.cluster;

import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.part.ShardRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives this node the role in the cluster that the voters have elected it for.
 *
 * <p>Owned by: executor thread.
 */
final class ElectedRole implements ShardRole {
  private static final Logger LOG = LoggerFactory.getLogger(ElectedRole.class);

  private final Cluster cluster;
  private final Config config;

  ElectedRole(Cluster cluster, Config config) {
    this.cluster = cluster;
    this.config = config;
  }

  @Override
  public void lead() {
    if (cluster.nodes().self().isReplica()) {
      change(() -> cluster.changes().failover(Failover.TAKEN));
    }
  }

  @Override
  public void follow(ReplicaOf leader) {
    Node self = cluster.nodes().self();
    for (Node node : cluster.nodes().all()) {
      int port = node.address().portFor(config.tls.replication.value(), config.tls.cluster.value());
      boolean isLeader = leader.equals(new ReplicaOf(node.address().ip(), port));
      if (isLeader && !node.equals(self) && !node.equals(self.master())) {
        change(() -> cluster.changes().replicate(node.id()));
        return;
      }
    }
  }

  private void change(Runnable change) {
    try {
      change.run();
    } catch (CommandError notYet) {
      LOG.debug("The cluster does not accept the elected role yet: {}", notYet.getMessage());
      return;
    }
    cluster.changes().save(_ -> {});
    cluster.settle();
  }
}
