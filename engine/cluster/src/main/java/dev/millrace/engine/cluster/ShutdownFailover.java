package dev.millrace.engine.cluster;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code shutdown-on-sigterm failover}: sends {@code CLUSTER FAILOVER} to the most advanced replica
 * and waits until it has taken over. The shutdown continues whatever the outcome.
 *
 * <p>Runs on: the signal handler's thread, or a background thread for the SHUTDOWN command.
 */
record ShutdownFailover(Cluster cluster, PluginContext server) {
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownFailover.class);
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * How many times to check whether the replica has taken over. The total wait is slightly longer
   * than the timeout of a manual failover.
   */
  private static final int POLLS = 120;

  void run() throws InterruptedException {
    Environment environment = server.machine().environment();
    ExecutorCalls executor = new ExecutorCalls(environment, server.executor());
    try {
      if (!executor.query(this::hasSlots, REPLY_TIMEOUT)) {
        return;
      }
      request(
          executor
              .query(this::successor, REPLY_TIMEOUT)
              .orElseThrow(() -> new IOException("no replica is available")));
      for (int i = 0; i < POLLS; i++) {
        environment.sleep(POLL_INTERVAL.toNanos());
        if (!executor.query(this::hasSlots, REPLY_TIMEOUT)) {
          return;
        }
      }
      LOG.warn("Shutting down without a failover: the replica did not take over in time");
    } catch (IOException | ExecutionException | TimeoutException e) {
      LOG.warn("Shutting down without a failover: {}", e.toString());
    }
  }

  private boolean hasSlots() {
    return cluster.nodes().self().hasSlots();
  }

  private Optional<ReplicaOf> successor() {
    return cluster.nodes().self().replicas().stream()
        .filter(replica -> !replica.isFailing() && !replica.is(NodeFlag.NO_FAILOVER))
        .filter(replica -> !replica.isHidden())
        .max(Comparator.comparingLong(Node::offset))
        .map(replica -> new Directives(server.config()).replicationAddress(replica.address()));
  }

  private void request(ReplicaOf replica) throws IOException {
    Config config = server.config();
    try (MasterConnection open =
        new MasterConnection(
            server.machine(),
            replica,
            config.network.bindSourceAddr.value(),
            () -> (int) REPLY_TIMEOUT.toSeconds(),
            server.toServers(),
            new ReplicationCounters())) {
      open.authenticate(
          config.replication.masteruser.value(), config.replication.masterauth.bytes());
      String reply = open.request("CLUSTER", "FAILOVER");
      if (!reply.startsWith("+")) {
        throw new IOException("the replica replied to CLUSTER FAILOVER with " + reply);
      }
    }
  }
}
