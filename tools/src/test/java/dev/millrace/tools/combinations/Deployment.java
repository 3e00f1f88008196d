package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A running deployment of one {@link Kind}: its servers, and the operating procedures from the
 * manual.
 *
 * <p>Owned by: the test's thread. Client threads read the lists of servers.
 */
abstract class Deployment {
  /** The failure detection timeout. It is long enough that a busy machine causes no failover. */
  static final int FAILURE_TIMEOUT_MILLIS = 5_000;

  /** The nodes that replicate the same keys. */
  record Shard(String name, List<Server> nodes) {
    Server master() {
      List<Server> masters =
          nodes.stream().filter(node -> node.info("role").equals("master")).toList();
      assertThat(masters).as("the masters of %s", name).hasSize(1);
      return masters.getFirst();
    }

    List<Server> others(Server node) {
      return nodes.stream().filter(other -> other != node).toList();
    }

    /** Waits until the replicas reach the master's current offset. */
    void awaitReplication() {
      Server master = master();
      long offset = Long.parseLong(master.info("master_repl_offset"));
      for (Server replica : others(master)) {
        Waits.until(
            replica + " has caught up",
            () ->
                assertThat(Long.parseLong(replica.info("slave_repl_offset")))
                    .isGreaterThanOrEqualTo(offset));
      }
    }
  }

  final Site site;
  final List<Shard> shards = new CopyOnWriteArrayList<>();
  final List<Server> monitors = new CopyOnWriteArrayList<>();

  Deployment(Site site) {
    this.site = site;
  }

  static Deployment of(Site site) {
    return switch (site.plan.kind()) {
      case SINGLE -> new SingleServer(site);
      case SENTINEL -> new PairWithSentinels(site);
      case CLUSTER -> new Cluster(site);
      case VOTERS -> new PairWithVoters(site);
      case CLUSTER_WITH_VOTERS -> new ClusterWithVoters(site);
    };
  }

  abstract void start() throws Exception;

  /** Adds a replica to the shard. */
  abstract void addNode(Shard shard) throws Exception;

  /** Begins a planned failover. */
  abstract void failOver(Shard shard) throws Exception;

  /** Asserts that all servers agree on which nodes are masters and which are replicas. */
  abstract void assertAgreement() throws Exception;

  void removeNode(Shard shard, Server replica) throws Exception {
    shard.nodes().remove(replica);
    replica.stop();
  }

  /** Makes Sentinels forget the servers that are down. */
  void forgetAbsentServers() {}

  /** Starts a node that has lost its volume. */
  void startEmpty(Shard shard, Server node) throws Exception {
    node.start();
  }

  void startRestored(Server node) throws Exception {
    node.start();
  }

  /** Replaces a killed Sentinel or voter with one that has no state. */
  void replaceMonitor(Server lost, boolean atSameAddress) throws Exception {
    throw new IllegalStateException("this deployment has no monitors");
  }

  /**
   * Switches the Sentinels or voters to the new password. At this point, the nodes accept both the
   * old and the new password.
   */
  void changeMonitorsPassword() throws Exception {}

  /**
   * Returns the seed servers. Clients and the backup process ask these servers where the masters
   * are.
   */
  List<Server> entryPoints() {
    return monitors.isEmpty() || site.plan.kind().isCluster() ? nodes() : monitors;
  }

  final List<Server> nodes() {
    return shards.stream().flatMap(shard -> shard.nodes().stream()).toList();
  }

  final List<Server> servers() {
    return Stream.concat(nodes().stream(), monitors.stream()).toList();
  }

  final Shard newShard(String name) {
    shards.add(new Shard(name, new CopyOnWriteArrayList<>()));
    return shards.getLast();
  }

  final Server startNode(Shard shard, Function<Server, List<String>> directives)
      throws IOException {
    Server node = site.newServer(Server.Role.NODE);
    List<String> lines = new ArrayList<>(directives.apply(node));
    lines.addAll(
        List.of("appendonly yes", "repl-diskless-sync-delay 0", "enable-debug-command yes"));
    lines.addAll(site.nodeDirectives);
    if (site.plan.has(Feature.HOST_NAMES)) {
      lines.add("replica-announce-ip " + node.host);
    }
    if (site.plan.has(Feature.CONSUMER)) {
      lines.add("change-stream-key " + Consumer.STREAM);
    }
    node.configure(lines);
    node.start();
    shard.nodes().add(node);
    return node;
  }

  /** Waits until every process is ready, and each shard has one master that the others follow. */
  final void awaitReady() {
    Waits.until(
        "every process is ready",
        () -> {
          for (Server monitor : monitors) {
            monitor.assertHttpOk("/readyz");
          }
          for (Shard shard : shards) {
            Server master = shard.master();
            master.assertHttpOk("/readyz?role=master");
            for (Server replica : shard.others(master)) {
              replica.assertHttpOk(site.plan.kind().hasVoters() ? "/healthz" : "/readyz");
              assertThat(replica.info("master_link_status"))
                  .as("link of %s", replica)
                  .isEqualTo("up");
              assertThat(replica.info("master_port")).isEqualTo("" + master.port);
            }
          }
          assertAgreement();
        });
  }

  final void awaitSuccessor(Shard shard, Server former) {
    Waits.until(
        former + " has a successor",
        () ->
            assertThat(shard.others(former)).anyMatch(node -> node.info("role").equals("master")));
  }

  /** Asserts that every Sentinel or voter reports the current master. */
  final void assertMonitorsReportMaster(Shard shard) {
    Server master = shard.master();
    for (Server monitor : monitors) {
      assertThat(monitor.run("SENTINEL", "GET-MASTER-ADDR-BY-NAME", shard.name()))
          .as("the master according to %s", monitor)
          .isEqualTo(List.of(master.host, master.port).toString());
    }
  }
}
