package dev.millrace.engine.integration.fullsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code repl-sync-less}, with which a replica that serves as a cache skips the full sync. It
 * starts empty and receives only new writes.
 */
@Timeout(180)
@Tag("server")
class SyncLessTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldStartEmptyAndReceiveOnlyNewWrites() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-sync-less", "yes")) {
      RespClient client = master.client();
      client.text("SELECT", "4");
      client.text("SET", "old", "v");
      client.text("RPUSH", "list", "a", "b");
      client.text("XADD", "stream", "1-1", "f", "v");
      replica.client().text("SET", "own", "v");
      replica.follow(master.port());
      awaitCaughtUp(master, replica);
      assertThat(replica.client().text("DBSIZE")).isEqualTo("0");
      assertThat(replica.infoNumber("replication", "repl_sync_less")).isEqualTo(1);
      assertThat(replica.infoNumber("replication", "slave_priority")).isZero();

      client.text("SET", "new", "v");
      client.text("RENAME", "old", "renamed");
      client.text("LSET", "list", "0", "x");
      client.text("XSETID", "stream", "5-5");
      client.text("MULTI");
      client.text("RPUSH", "other", "a");
      client.text("RENAME", "list", "renamed-too");
      client.text("EXEC");
      client.text("SET", "last", "v");
      awaitCaughtUp(master, replica);
      RespClient cache = replica.client();
      cache.text("SELECT", "4");
      assertThat(cache.text("GET", "new")).isEqualTo("v");
      assertThat(cache.text("GET", "last")).isEqualTo("v");
      assertThat(cache.text("LLEN", "other")).isEqualTo("1");
      assertThat(cache.text("DBSIZE")).isEqualTo("3");
      assertThat(replica.infoNumber("replication", "repl_sync_less_failed_commands")).isEqualTo(4);

      // A sync-less replica partially resyncs after a disconnect, like any other replica.
      client.text("CLIENT", "KILL", "TYPE", "replica");
      client.text("SET", "after", "cut");
      awaitCaughtUp(master, replica);
      assertThat(cache.text("GET", "after")).isEqualTo("cut");
      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      assertThat(master.infoNumber("replication", "repl_bytes_from_base")).isZero();
      assertThat(master.client().call("WAIT", "1", "100")).isEqualTo(0L);

      // After a restart, the replica resumes from the end of its AOF.
      replica.stop();
      client.text("SET", "while", "away");
      replica.restart();
      replica.follow(master.port());
      awaitCaughtUp(master, replica);
      replica.client().text("SELECT", "4");
      assertThat(replica.client().text("GET", "while")).isEqualTo("away");
      assertThat(replica.client().text("GET", "last")).isEqualTo("v");
      assertThat(replica.client().text("EXISTS", "renamed")).isEqualTo("0");
    }
  }

  @Test
  void disablingSyncLessShouldCauseAFullSyncOnReconnect() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-sync-less", "yes")) {
      master.client().text("SET", "old", "v");
      replica.follow(master.port());
      awaitCaughtUp(master, replica);
      assertThat(replica.client().text("EXISTS", "old")).isEqualTo("0");
      replica.client().text("CONFIG", "SET", "repl-sync-less", "no");
      master.client().text("CLIENT", "KILL", "TYPE", "replica");
      await()
          .atMost(TIMEOUT)
          .until(() -> RespClient.render(replica.client().call("EXISTS", "old")).equals("1"));
      awaitCaughtUp(master, replica);
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(replica.info("replication")).doesNotContainKey("repl_sync_less");
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
  }

  @Test
  void l5_promotionShouldDiscardTheOldReplicationId() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start("--repl-sync-less", "yes")) {
      master.client().text("SET", "old", "v");
      replica.follow(master.port());
      awaitCaughtUp(master, replica);
      String id = master.infoField("replication", "master_replid");
      assertThat(replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(replica.infoField("replication", "master_replid")).isNotEqualTo(id);
      assertThat(replica.infoField("replication", "master_replid2")).isEqualTo("0".repeat(40));
      replica.client().text("SET", "own", "v");
      assertThat(replica.client().text("DBSIZE")).isEqualTo("1");
    }
  }

  /**
   * With {@code repl-sync-less}, the replica skips the full sync. Its AOF therefore holds the
   * master's new writes, but lacks the master's earlier data. When the replica is promoted, it must
   * recreate its AOF.
   */
  @Test
  void writesAfterPromotionShouldSurviveARestart() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica =
            InProcessServer.start("--repl-sync-less", "yes", "--rdb-key-save-delay", "100000")) {
      replica.follow(master.port());
      awaitCaughtUp(master, replica);
      for (int i = 0; i < 10; i++) {
        master.client().text("SET", "key:" + i, i);
      }
      awaitCaughtUp(master, replica);
      replica.client().text("REPLICAOF", "NO", "ONE");
      replica.client().text("SET", "own", "v");

      replica.stop();
      replica.restart();

      assertThat(replica.client().text("GET", "own")).isEqualTo("v");
      assertThat(replica.client().text("DBSIZE")).isEqualTo("11");
    }
  }

  @RepeatedTest(5)
  void shouldShutDownCleanlyWhileRecreatingTheAof(@TempDir Path directory) {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start(directory, "--repl-sync-less", "yes")) {
      replica.follow(master.port());
      awaitCaughtUp(master, replica);
      replica.client().text("REPLICAOF", "NO", "ONE");
    }
  }

  @Test
  void shouldFallBackToAFullSyncWithARedisMaster() {
    try (RealRedis master = RealRedis.start("--enable-debug-command", "yes");
        LiveServer replica = LiveServer.start("--repl-sync-less", "yes")) {
      master.client().text("SET", "old", "v");
      replica.follow(master.port());
      await()
          .atMost(TIMEOUT)
          .until(() -> RespClient.render(replica.client().call("EXISTS", "old")).equals("1"));
      assertThat(replica.log()).contains("the master refused repl-sync-less");
      assertThat(replica.info("replication")).doesNotContainKey("repl_sync_less");
    }
  }

  private static void awaitCaughtUp(Peer master, Peer replica) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(replica.infoField("replication", "master_link_status")).isEqualTo("up");
          assertThat(replica.infoField("replication", "master_replid"))
              .isEqualTo(master.infoField("replication", "master_replid"));
          assertThat(replica.offset()).isEqualTo(master.offset());
        });
  }
}
