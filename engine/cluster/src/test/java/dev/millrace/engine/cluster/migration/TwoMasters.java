package dev.millrace.engine.cluster.migration;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A cluster of two masters with half of the slots each, and optional replicas.
 *
 * <p>Owned by: the test's thread.
 */
final class TwoMasters implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int HALF = 8192;

  ProcessPeer first;
  ProcessPeer second;
  private final List<ProcessPeer> all = new ArrayList<>();

  /**
   * Starts both masters. {@code first} and {@code second} are functions that take command-line
   * arguments and start a server with them.
   */
  TwoMasters(Function<String[], ProcessPeer> first, Function<String[], ProcessPeer> second) {
    this.first = start(first);
    this.second = start(second);
    this.first.client().text("CLUSTER", "ADDSLOTSRANGE", 0, HALF - 1);
    this.second.client().text("CLUSTER", "ADDSLOTSRANGE", HALF, 2 * HALF - 1);
    this.first.client().text("CLUSTER", "SET-CONFIG-EPOCH", 1);
    this.second.client().text("CLUSTER", "SET-CONFIG-EPOCH", 2);
    join(this.second);
  }

  private ProcessPeer start(Function<String[], ProcessPeer> starter) {
    String busPort = Integer.toString(ServerProcess.freePort());
    ProcessPeer node =
        starter.apply(
            new String[] {
              "--cluster-enabled",
              "yes",
              "--cluster-node-timeout",
              "10000",
              "--cluster-port",
              busPort
            });
    all.add(node);
    return node;
  }

  private void join(ProcessPeer node) {
    String busPort = node.client().text("CONFIG", "GET", "cluster-port").replaceAll("\\D", "");
    first.client().text("CLUSTER", "MEET", "127.0.0.1", node.port(), busPort);
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .until(() ->
            all.stream()
                .allMatch(one ->
                    one.client()
                        .text("CLUSTER", "INFO")
                        .matches("(?s)cluster_state:ok.*known_nodes:" + all.size() + "\r.*")));
  }

  /** Adds a replica and waits until it has synced. */
  ProcessPeer replica(ProcessPeer master, Function<String[], ProcessPeer> starter) {
    ProcessPeer replica = start(starter);
    join(replica);
    replica.client().text("CLUSTER", "REPLICATE", master.client().text("CLUSTER", "MYID"));
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .until(() -> replica.client().text("INFO", "replication").contains("link_status:up"));
    return replica;
  }

  /** Kills a master, promotes its replica, and waits until both shards serve again. */
  void replace(ProcessPeer master, ProcessPeer replica) {
    master.kill();
    replica.client().text("CLUSTER", "FAILOVER", "TAKEOVER");
    first = first.equals(master) ? replica : first;
    second = second.equals(master) ? replica : second;
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .until(() ->
            List.of(first, second).stream()
                .allMatch(one ->
                    one.client()
                            .text("CLUSTER", "SLOTS")
                            .contains(replica.client().text("CLUSTER", "MYID"))
                        && one.client().text("CLUSTER", "INFO").startsWith("cluster_state:ok")));
  }

  /** Runs a command on the master that owns its first key. */
  String run(Object... command) {
    return ownerOf(command[1].toString()).client().text(command);
  }

  /** Returns the master that owns the key. */
  ProcessPeer ownerOf(String key) {
    String reply = RespClient.render(first.client().call("TYPE", key));
    return reply.startsWith("-MOVED") ? second : first;
  }

  /** Starts importing slots into {@code target} and returns the migration ID. */
  static String move(ProcessPeer target, int firstSlot, int lastSlot) {
    return target.client().text("CLUSTER", "MIGRATION", "IMPORT", firstSlot, lastSlot);
  }

  /** Waits until a migration reaches the given state or a terminal state. */
  static void awaitState(ProcessPeer target, String id, String state) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .pollInterval(Duration.ofMillis(20))
        .until(() ->
            target
                .client()
                .text("CLUSTER", "MIGRATION", "STATUS", "ID", id)
                .matches(".*state, (" + state + "|completed|failed|canceled),.*"));
  }

  @Override
  public void close() {
    all.forEach(ProcessPeer::close);
  }
}
