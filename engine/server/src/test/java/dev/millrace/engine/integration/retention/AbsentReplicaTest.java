package dev.millrace.engine.integration.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a master tracks and reports disconnected replicas. */
@Timeout(120)
@Tag("server")
class AbsentReplicaTest {
  private static final String SOON = "will soon need a full sync";
  private static final String LOST = "can no longer resume";

  @TempDir Path directory;

  private static long count(Peer master) {
    return master.infoNumber("replication", "absent_replicas");
  }

  private static Map<String, String> first(Peer master) {
    return Arrays.stream(master.infoField("replication", "absent_replica0").split(",", -1))
        .map(field -> field.split("=", -1))
        .collect(Collectors.toMap(field -> field[0], field -> field[1]));
  }

  private static void write(Peer master, int kilobytes) {
    for (int i = 0; i < kilobytes / 10; i++) {
      master.client().text("SET", "k", "v".repeat(10_240));
    }
  }

  private static void rewriteAof(Peer master) {
    master.client().text("BGREWRITEAOF");
    await().until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }

  private static void awaitLink(Peer replica) {
    await().until(() -> replica.infoField("replication", "master_link_status").equals("up"));
  }

  /**
   * Connects as a replica with the given announced address, does a partial resync and disconnects.
   */
  private static void resyncAndDisconnect(Peer master, String ip, int port) {
    try (RespClient replica = RespClient.connect(master.port())) {
      replica.text("REPLCONF", "ip-address", ip, "listening-port", port);
      String id = master.infoField("replication", "master_replid");
      assertThat(replica.text("PSYNC", id, master.offset() + 1)).startsWith("CONTINUE");
    }
    await().until(() -> master.infoNumber("replication", "connected_slaves") == 0);
  }

  @Test
  void shouldWarnBeforeAnAbsentReplicaNeedsAFullSync() {
    try (LiveServer master =
            LiveServer.startLean(
                "--aof-retention-size", "4mb",
                "--aof-segment-size", "64kb",
                "--repl-backlog-size", "16kb",
                "--repl-ping-replica-period", "3600");
        RealRedis replica = RealRedis.start()) {
      replica.follow(master.port());
      awaitLink(replica);
      write(master, 100);
      master.client().text("WAITAOF", 1, 0, 0);
      // Wait until the master has saved the replica's offset to disk. The writes have stopped, so
      // the replica will acknowledge the master's current offset within a second.
      long offset = master.offset();
      Path file = master.directory().resolve("appendonlydir.replicas");
      await()
          .until(() -> Files.exists(file) && Files.readString(file).contains(" " + offset + " "));
      master.kill();
      replica.kill();
      master.restart();

      write(master, 1000);
      assertThat(first(master))
          .containsEntry("port", Integer.toString(replica.port()))
          .containsEntry("state", "resumable")
          .containsEntry("offset", Long.toString(offset))
          .containsEntry("missed_bytes", Long.toString(master.offset() - offset));
      assertThat(Long.parseLong(first(master).get("left_bytes"))).isBetween(2_900_000L, 3_200_000L);
      assertThat(master.log()).doesNotContain(SOON);

      write(master, 2000);
      await().until(() -> master.log().contains(SOON));
      rewriteAof(master);
      assertThat(first(master)).containsEntry("state", "at-risk");
      write(master, 2000);
      await().until(() -> master.log().contains(LOST));
      assertThat(first(master)).containsEntry("state", "lost");
      master.shutdown();
      master.restart();
      write(master, 500);
      assertThat(first(master)).containsEntry("state", "lost");
      master.shutdown();
      assertThat(master.log().lines().filter(line -> line.contains("Absent replica")))
          .satisfiesExactly(
              line -> assertThat(line).contains(SOON, "raise aof-retention-size"),
              line -> assertThat(line).contains(LOST, "raise aof-retention-size"));
    }
  }

  @Test
  void shouldRememberAbsentReplicasAcrossRestarts() {
    try (InProcessServer master = InProcessServer.start(directory)) {
      write(master, 10);
      resyncAndDisconnect(master, "one", 1);
      write(master, 10);
      resyncAndDisconnect(master, "two", 2);
      resyncAndDisconnect(master, "two-moved", 2);
      resyncAndDisconnect(master, "backup", 0);
      master.stop();
      master.restart();
      assertThat(count(master)).isEqualTo(2);
      assertThat(first(master)).containsEntry("ip", "one").containsEntry("state", "resumable");

      assertThat(master.client().call("MILLRACE", "FORGET", "one", 2)).isEqualTo(0L);
      assertThat(master.client().call("MILLRACE", "FORGET", "one", (1L << 32) + 1))
          .isEqualTo(new RespError("ERR Invalid port"));
      assertThat(master.client().call("MILLRACE", "FORGET", "one", 1)).isEqualTo(1L);
      assertThat(first(master)).containsEntry("ip", "two-moved");
      try (RespClient replica = RespClient.connect(master.port())) {
        replica.text("REPLCONF", "ip-address", "two-moved", "listening-port", 2);
        assertThat(replica.text("PSYNC", "?", -1)).startsWith("FULLRESYNC");
      }
      await().until(() -> master.infoNumber("replication", "connected_slaves") == 0);
      master.stop();
      master.restart();
      assertThat(count(master)).as("a full sync that broke off leaves no position").isZero();
    }
  }

  @Test
  void aDemotedMasterShouldForgetItsOldReplicasButTrackNewOnes() {
    try (RealRedis newMaster = RealRedis.start("--repl-diskless-sync-delay", "0");
        InProcessServer server = InProcessServer.start(directory)) {
      write(server, 10);
      resyncAndDisconnect(server, "before", 1);
      assertThat(count(server)).isOne();
      await().until(() -> Files.exists(directory.resolve("appendonlydir.replicas")));
      server.follow(newMaster.port());
      awaitLink(server);
      await().until(() -> count(server) == 0);

      resyncAndDisconnect(server, "chained", 2);
      assertThat(count(server)).isOne();
      server.stop();
      assertThat(directory.resolve("appendonlydir.replicas"))
          .content()
          .startsWith("millrace-replicas 1 replica");
      server.restart("--replicaof", "127.0.0.1", Integer.toString(newMaster.port()));
      awaitLink(server);
      resyncAndDisconnect(server, "other", 0);
      server.client().text("REPLICAOF", "NO", "ONE");
      assertThat(first(server)).containsEntry("ip", "chained").containsEntry("state", "resumable");
    }
  }

  @Test
  void theForgetCommandShouldUpdateTheReplicasFileBeforeReplying() {
    try (InProcessServer master = InProcessServer.start(directory)) {
      Path file = directory.resolve("appendonlydir.replicas");
      resyncAndDisconnect(master, "gone", 1);
      await().until(() -> Files.exists(file));
      assertThat(master.client().text("MILLRACE", "FORGET", "gone", 1)).isEqualTo("1");
      assertThat(file).doesNotExist();
    }
  }

  @Test
  void infoShouldSanitizeTheAddressThatAReplicaAnnounces() {
    try (InProcessServer master = InProcessServer.start(directory, "--appendonly", "no")) {
      resyncAndDisconnect(master, "a,port=9\r\nrole:slave <b>", 1);
      assertThat(master.infoField("replication", "role")).isEqualTo("master");
      assertThat(first(master))
          .containsEntry("ip", "a?port?9??role:slave?<b>")
          .containsEntry("port", "1");
    }
  }
}
