package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which data a replica keeps or discards after a restart of the replica or its master. */
@Timeout(180)
@Tag("server")
@Tag("long")
class RestartsTest {
  /** The slot of the key {@code b}, which the first master owns. */
  private static final int SLOT = 3300;

  @Test
  void aReplicaShouldReplaceAMasterRestoredFromOldData(@TempDir Path volume) throws IOException {
    try (TwoMasters cluster = new TwoMasters(RestartsTest::withAof, LiveServer::startLean)) {
      ProcessPeer replica = cluster.replica(cluster.first, RestartsTest::withAof);

      restoreOlderVolume((LiveServer) cluster.first, replica, volume);

      until(() -> replica.client().text("ROLE").startsWith("[master"));
      until(() -> isLinked(cluster.first));
      until(() -> value(replica).equals("new"));
      until(() -> value(cluster.first).equals("new"));
    }
  }

  @Test
  void shouldFollowARestoredMasterOnlyAfterClusterReplicate(@TempDir Path volume)
      throws IOException {
    try (TwoMasters cluster = new TwoMasters(RestartsTest::withAof, LiveServer::startLean)) {
      ProcessPeer replica = cluster.replica(cluster.first, RestartsTest::withAof);
      replica.client().text("CONFIG", "SET", "cluster-replica-no-failover", "yes");

      restoreOlderVolume((LiveServer) cluster.first, replica, volume);
      until(() -> replica.log().contains("has restarted with older data"));
      until(() -> clusterInfo(replica).contains("cluster_state:fail"));
      until(() -> clusterInfo(replica).contains("CLUSTER REPLICATE " + id(cluster.first)));
      assertThat(isLinked(replica)).isFalse();
      replica.client().text("CLUSTER", "REPLICATE", id(cluster.first));

      until(() -> isLinked(replica));
      until(() -> value(replica).equals("old"));
    }
  }

  private static void restoreOlderVolume(LiveServer master, ProcessPeer replica, Path volume)
      throws IOException {
    master.client().text("SET", "b", "old");
    until(() -> value(replica).equals("old"));
    copy(master.logDirectory(), volume.resolve("aof"));
    master.client().text("SET", "b", "new");
    until(() -> value(replica).equals("new"));
    until(
        () -> Files.readString(replica.directory().resolve("nodes.conf")).contains("syncedEpoch"));
    master.kill();
    ServerProcess.delete(master.logDirectory());
    copy(volume.resolve("aof"), master.logDirectory());
    master.restart();
  }

  @ParameterizedTest
  @CsvSource({"REDIS_8, true", "REDIS_8, false", "VALKEY_9, true", "VALKEY_9, false"})
  void aRestartedReplicaShouldDropPartialImportsOnPromotion(LaterPeers stock, boolean hasAof) {
    Function<String[], ProcessPeer> starter =
        arguments ->
            stock.start(
                with(
                    arguments,
                    "--repl-diskless-sync-delay",
                    "0",
                    "--enable-debug-command",
                    "local"));
    try (TwoMasters cluster = new TwoMasters(starter, starter)) {
      // Test the replica with and without an AOF. Without one, it needs a full sync after the
      // restart below.
      LiveServer replica =
          (LiveServer)
              cluster.replica(
                  cluster.second, hasAof ? RestartsTest::withAof : LiveServer::startLean);
      cluster.second.client().text("SET", "a", "kept");
      startEndlessImport(cluster, stock);
      until(() -> importedKeys(replica) > 0);
      assertThat(replica.client().text("KEYS", "*")).isEqualTo("[a]");
      assertThat(replica.client().text("SCAN", 0, "COUNT", 1000)).isEqualTo("[0, [a]]");
      assertThat(replica.client().text("DBSIZE")).isEqualTo("1");
      assertThat(replica.client().text("RANDOMKEY")).isEqualTo("a");
      until(() ->
          Files.readString(replica.directory().resolve("nodes.conf")).contains("masterImport"));

      replica.kill();
      replica.restart();
      until(() -> isLinked(replica) && importedKeys(replica) > 0);
      cluster.replace(cluster.second, replica);

      until(() -> replica.client().text("DBSIZE").equals("1"));
      assertThat(replica.client().text("GET", "a")).isEqualTo("kept");
    }
  }

  private static void startEndlessImport(TwoMasters cluster, LaterPeers stock) {
    for (int i = 0; i < 200; i++) {
      cluster.first.client().text("SET", "{b}" + i, "x".repeat(20_000));
    }
    if (stock == LaterPeers.REDIS_8) {
      cluster
          .first
          .client()
          .text("CONFIG", "SET", "rdb-key-save-delay", 500_000, "rdbcompression", "no");
      TwoMasters.move(cluster.second, SLOT, SLOT);
    } else {
      cluster.first.client().text("DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1);
      cluster
          .first
          .client()
          .text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", id(cluster.second));
    }
  }

  private static long importedKeys(ProcessPeer node) {
    return Long.parseLong(node.client().text("CLUSTER", "COUNTKEYSINSLOT", SLOT));
  }

  private static ProcessPeer withAof(String[] arguments) {
    return LiveServer.startLean(with(arguments, "--appendonly", "yes", "--appendfsync", "always"));
  }

  private static String[] with(String[] arguments, String... more) {
    return Stream.concat(Stream.of(arguments), Stream.of(more)).toArray(String[]::new);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private static String value(ProcessPeer node) {
    node.client().text("READONLY");
    return node.client().text("GET", "b");
  }

  private static String clusterInfo(ProcessPeer node) {
    return node.client().text("CLUSTER", "INFO");
  }

  private static String id(ProcessPeer node) {
    return node.client().text("CLUSTER", "MYID");
  }

  private static boolean isLinked(ProcessPeer node) {
    return node.client().text("INFO", "replication").contains("link_status:up");
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .atMost(TwoMasters.TIMEOUT)
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .until(condition);
  }
}
