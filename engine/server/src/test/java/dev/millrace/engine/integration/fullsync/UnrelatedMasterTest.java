package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a replica saves its dataset to a backup file before a full sync from an unrelated
 * master replaces it. A master is unrelated if it shares no replication history with the replica.
 */
@Timeout(180)
@Tag("server")
class UnrelatedMasterTest {
  private static List<Path> replaced(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().contains("/replaced-")).toList();
    }
  }

  private static void awaitRefusal(SimulatedServer replica, String text) {
    eventually(() ->
        replica.info("replication").getOrDefault("master_link_down_reason", "").contains(text));
  }

  /**
   * Makes the master look like a different server, by changing its replication ID and replacing its
   * data.
   */
  private static void becomeUnrelated(Peer master, String key) {
    master.client().text("MULTI");
    master.client().text("DEBUG", "CHANGE-REPL-ID");
    master.client().text("CLIENT", "KILL", "TYPE", "replica");
    master.client().text("FLUSHALL");
    master.client().text("MSET", key, 1, "more", 1);
    master.client().text("EXEC");
  }

  @Test
  void theReplacedDatasetIsSavedAsAnRdbFile(@TempDir Path elsewhere) throws IOException {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--appendonly", "yes")) {
      master.client().text("SET", "theirs", 1);
      replica.client().text("MSET", "ours", 1, "too", 2);
      String digest = replica.digest();

      replica.follow(master.port());
      Followers.awaitEqual(master, replica);

      assertThat(replaced(replica.directory())).hasSize(1);
      Files.copy(replaced(replica.directory()).getFirst(), elsewhere.resolve("dump.rdb"));
      try (RealRedis redis = RealRedis.startIn(elsewhere, "--enable-debug-command", "yes")) {
        assertThat(redis.digest()).isEqualTo(digest);
      }
    }
  }

  @Test
  void aFullSyncFromTheSameMasterCreatesNoBackup() throws IOException {
    try (RealRedis master =
            RealRedis.start("--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16kb");
        InProcessServer replica =
            InProcessServer.start(
                "--appendonly", "yes", "--replicaof", "127.0.0.1 " + master.port())) {
      master.client().text("SET", "a", 1);
      Followers.awaitOffset(master, replica);
      replica.stop();
      for (int i = 0; i < 10; i++) {
        master.client().text("SET", "b", "x".repeat(50_000));
      }
      replica.restart();
      Followers.awaitOffset(master, replica);

      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(2);
      assertThat(replaced(replica.directory())).isEmpty();
    }
  }

  @Simulated
  @Test
  void l7_onlyTheLargestAndNewestBackupsAreKept() throws IOException {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer replica = SimulatedServer.start("repl-keep-replaced-datasets 2")) {
      replica
          .client()
          .text("EVAL", "for i = 1, 100 do redis.call('SET', i, i) end return 'done'", 0);
      String largest = replica.infoField("replication", "master_replid");
      master.client().text("SET", "second", 1);
      replica.beginToFollow(master.address());
      replica.awaitEqual(master);
      becomeUnrelated(master, "third");
      replica.awaitEqual(master);
      String newest = master.infoField("replication", "master_replid");

      becomeUnrelated(master, "fourth");
      replica.awaitEqual(master);

      assertThat(replaced(replica.directory()))
          .extracting(file -> String.valueOf(file.getFileName()).split("-", -1)[1])
          .containsExactlyInAnyOrder(largest, newest);
    }
  }

  @Simulated
  @Test
  void theBackupOfADelayedReplicaIncludesPendingWrites() throws IOException {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer replica =
            SimulatedServer.start("appendonly yes", "repl-apply-delay 3600")) {
      master.client().text("SET", "applied", 1);
      replica.beginToFollow(master.address());
      replica.awaitOffset(master);
      master.client().text("SET", "pending", 1);
      replica.awaitOffset(master);

      becomeUnrelated(master, "theirs");
      awaitRefusal(replica, "delayed replica");
      replica.client().text("MILLRACE", "APPLY", "CATCHUP");
      replica.awaitEqual(master);

      assertThat(
              Files.readString(
                  replaced(replica.directory()).getFirst(), StandardCharsets.ISO_8859_1))
          .contains("pending");
    }
  }

  @Simulated
  @Test
  void theReplicaRefusesTheFullSyncIfItCannotBackUpItsDataset() throws IOException {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer replica = SimulatedServer.start("appendonly yes", "save \"\"")) {
      replica.client().text("SET", "ours", 1);
      String id = replica.infoField("replication", "master_replid");
      String name = "replaced-" + id + "-" + replica.offset() + "-dump.rdb";
      Files.createDirectories(replica.directory().resolve(name).resolve("in-the-way"));

      replica.beginToFollow(master.address());
      awaitRefusal(replica, "CONFIG SET repl-keep-replaced-datasets 0");
      assertThat(replica.client().text("GET", "ours")).isEqualTo("1");

      replica.client().text("CONFIG", "SET", "repl-keep-replaced-datasets", 0);
      replica.awaitEqual(master);
    }
  }

  @Simulated
  @Test
  void underSentinelTheReplicaKeepsItsDataAndWaitsForAFailover() {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer replica = SimulatedServer.start()) {
      master.client().text("SET", "ours", 1);
      replica.beginToFollow(master.address());
      replica.awaitEqual(master);
      replica.client().text("MILLRACE", "GUARD", 600_000);

      becomeUnrelated(master, "theirs");

      awaitRefusal(replica, "waiting for a Sentinel");
      assertThat(replica.client().text("GET", "ours")).isEqualTo("1");
    }
  }
}
