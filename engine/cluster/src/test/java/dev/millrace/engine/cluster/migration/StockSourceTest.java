package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests imports from stock masters. The key {@code b} is in slot 3300. */
@Timeout(180)
@Tag("server")
@Tag("long")
class StockSourceTest {
  private static String importSlot(TwoMasters cluster, int slot) {
    cluster.first.client().text("CONFIG", "SET", "repl-diskless-sync-delay", 0);
    String id = TwoMasters.move(cluster.second, slot, slot);
    TwoMasters.awaitState(cluster.second, id, "completed");
    return cluster.second.client().text("CLUSTER", "MIGRATION", "STATUS", "ID", id);
  }

  @Test
  void redisShouldGiveUpOnlySlotsWithoutKeysBecauseItWouldCrash() {
    try (TwoMasters cluster = new TwoMasters(LaterPeers.REDIS_8::start, LiveServer::startLean)) {
      cluster.run("SET", "b", "kept");

      assertThat(importSlot(cluster, 3300)).contains("state, failed", "--cluster reshard");
      assertThat(importSlot(cluster, 0)).contains("state, completed");
      assertThat(cluster.first.client().text("GET", "b")).isEqualTo("kept");
    }
  }

  @Test
  void valkeyShouldGiveUpASlotWithKeys() {
    try (TwoMasters cluster = new TwoMasters(LaterPeers.VALKEY_9::start, LiveServer::startLean)) {
      cluster.run("SET", "b", "moved");

      assertThat(importSlot(cluster, 3300)).contains("state, completed");
      assertThat(cluster.second.client().text("GET", "b")).isEqualTo("moved");
      assertThat(cluster.first.client().text("PING")).isEqualTo("PONG");
    }
  }

  /** Redis drops a replica in this way when writes fill its output buffer during the snapshot. */
  @Test
  void anImportShouldGiveUpOnASourceThatAlwaysDropsItBeforeTheSnapshotIsSent() {
    try (TwoMasters cluster = new TwoMasters(LaterPeers.VALKEY_9::start, LiveServer::startLean)) {
      RespClient source = cluster.first.client();
      RespClient target = cluster.second.client();
      source.text("SET", "b", "kept");
      // Without save points, the source ends the snapshot of a replica that has left.
      source.text("CONFIG", "SET", "save", "");
      source.text("CONFIG", "SET", "repl-diskless-sync", "no", "rdb-key-save-delay", 600_000_000);

      String id = TwoMasters.move(cluster.second, 3300, 3300);

      await()
          .atMost(TwoMasters.TIMEOUT)
          .pollInSameThread()
          .untilAsserted(() -> {
            source.text("CLIENT", "KILL", "TYPE", "replica");
            assertThat(target.text("CLUSTER", "MIGRATION", "STATUS", "ID", id))
                .contains("state, failed", "giving up after 5 full syncs");
          });
      assertThat(cluster.first.infoNumber("stats", "sync_full"))
          .isGreaterThan(Retries.FULL_SYNCS_MAX);
      assertThat(source.text("GET", "b")).isEqualTo("kept");
    }
  }

  @Test
  void aRefusedRequestShouldCountNeitherAsAFullSyncNorAsProgress() {
    try (TwoMasters cluster = new TwoMasters(StockSourceTest::refusing, LiveServer::startLean)) {
      RespClient source = cluster.first.client();
      RespClient target = cluster.second.client();

      String id = TwoMasters.move(cluster.second, 3300, 3300);

      await()
          .atMost(Duration.ofMillis(2 * Retries.STALLED_MILLIS_MAX))
          .pollInterval(Duration.ZERO)
          .pollInSameThread()
          .untilAsserted(() -> {
            // Delays the refusal, so that the import sees its link wait for the reply to SYNC.
            source.text("DEBUG", "SLEEP", "0.1");
            assertThat(target.text("CLUSTER", "MIGRATION", "STATUS", "ID", id))
                .contains("state, failed", "no progress for 60 seconds");
          });
    }
  }

  private static ProcessPeer refusing(String[] arguments) {
    String options = "--rename-command PSYNC P --rename-command SYNC S --enable-debug-command yes";
    return LaterPeers.VALKEY_9.start(
        Stream.concat(Stream.of(arguments), Stream.of(options.split(" "))).toArray(String[]::new));
  }
}
