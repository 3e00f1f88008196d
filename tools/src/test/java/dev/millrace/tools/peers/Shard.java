package dev.millrace.tools.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Waits;
import dev.millrace.tools.combinations.Server;
import dev.millrace.tools.peers.Instances.Instance;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A master, its replica and a second replica that has died, under a Sentinel or as a cluster.
 *
 * @param sentinel null in a cluster
 */
record Shard(Instance master, Instance replica, Instance absent, @Nullable Instance sentinel) {
  private static final String NODE = "repl-diskless-sync-delay 0\n";

  static Shard underSentinel(Instances instances, Product servers, Product sentinelProduct)
      throws Exception {
    Instance master = instances.start(servers, Server.Role.NODE, NODE);
    String follow = NODE + "replicaof 127.0.0.1 " + master.port;
    Instance replica = instances.start(servers, Server.Role.NODE, follow);
    Instance absent = instances.start(servers, Server.Role.NODE, follow);
    replica.await("INFO", "master_link_status:up");
    absent.await("INFO", "master_link_status:up");
    String monitor =
        """
        sentinel monitor main 127.0.0.1 %d 1
        sentinel down-after-milliseconds main 5000
        """
            .formatted(master.port);
    Instance sentinel = instances.start(sentinelProduct, Server.Role.SENTINEL, monitor);
    sentinel.await("SENTINEL REPLICAS main", replica.info("run_id"));
    sentinel.await("SENTINEL REPLICAS main", absent.info("run_id"));
    absent.kill();
    sentinel.await("SENTINEL REPLICAS main", "s_down");
    return new Shard(master, replica, absent, sentinel);
  }

  /** Only a majority of masters marks a node as failed, and here one master is that majority. */
  static Shard ofCluster(Instances instances, Product product) throws Exception {
    int bus = ServerProcess.freePort();
    Instance master = clusterNode(instances, product, bus);
    master.run("CLUSTER ADDSLOTSRANGE 0 16383");
    Instance replica = clusterNode(instances, product, ServerProcess.freePort());
    Instance absent = clusterNode(instances, product, ServerProcess.freePort());
    for (Instance node : List.of(replica, absent)) {
      node.run("CLUSTER MEET 127.0.0.1 " + master.port + " " + bus);
    }
    for (Instance node : List.of(replica, absent)) {
      node.await("CLUSTER REPLICATE " + master.run("CLUSTER MYID"), "OK");
    }
    // CLUSTER SLOTS lists a replica only once it has an offset.
    master.await("SET key value", "OK");
    for (Instance node : List.of(master, replica)) {
      node.await("CLUSTER SLOTS", ", " + replica.port + ", ");
      node.await("CLUSTER SLOTS", ", " + absent.port + ", ");
    }
    absent.kill();
    for (Instance node : List.of(master, replica)) {
      node.await("CLUSTER NODES", "slave,fail ");
      node.await("CLUSTER INFO", "cluster_state:ok");
    }
    return new Shard(master, replica, absent, null);
  }

  private static Instance clusterNode(Instances instances, Product product, int bus)
      throws Exception {
    String cluster = "cluster-enabled yes\ncluster-node-timeout 5000\ncluster-port " + bus;
    return instances.start(product, Server.Role.NODE, NODE + cluster);
  }

  /** The server that a backup is given. */
  Instance entry() {
    return sentinel == null ? master : sentinel;
  }

  boolean offers(Way way) {
    return (way == Way.CLUSTER) == (sentinel == null);
  }

  /** Waits until clients can see the backup wherever it is listed. */
  void awaitListingOfBackup() {
    master.await("ROLE", "[127.0.0.1, 0, ");
    if (sentinel != null && sentinel.product.isStock()) {
      Waits.until(
          "the Sentinel lists the backup as down",
          () ->
              assertThat(sentinel.run("SENTINEL REPLICAS main"))
                  .contains("name, 127.0.0.1:0, ip, 127.0.0.1, port, 0, runid, , flags, s_down"));
    }
  }

  /** A stock Sentinel demotes the old master only seconds after the promotion. */
  boolean hasTwoMastersInFailover() {
    return sentinel != null && sentinel.product.isStock();
  }

  /** Lets the master and the replica swap their roles. */
  void failOver() {
    if (sentinel == null) {
      replica.await("CLUSTER FAILOVER", "OK");
    } else {
      sentinel.await("SENTINEL FAILOVER main", "OK");
    }
    replica.await("INFO", "role:master");
    master.await("INFO", "master_link_status:up");
  }
}
