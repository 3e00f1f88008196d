package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.SteadyWriter;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests partial resync from the AOF, for replicas whose offset is no longer in the backlog. */
@Timeout(240)
@Tag("server")
class AofResyncTest {
  private static final long MEGABYTE = 1 << 20;
  private static final long MISSED_BYTES = 12 * MEGABYTE;
  private static final long FAST = 4096 * MEGABYTE;
  private static final String[] SMALL = {
    "--repl-backlog-size",
    "256kb",
    "--aof-segment-size",
    "2mb",
    "--auto-aof-rewrite-percentage",
    "0"
  };

  @Test
  @Tag("quick")
  void shouldResyncFromTheAofUnderWriteLoad() {
    try (InProcessServer master = InProcessServer.start(SMALL);
        RealRedis replica = Followers.stock(master.port())) {
      Traffic.set(master.port(), "old", 1000, 1000, MEGABYTE);
      Followers.awaitEqual(master, replica);
      try (SteadyWriter writer = SteadyWriter.start(master.port(), "counter", 300)) {
        long fullSyncs = master.infoNumber("stats", "sync_full");
        Signals.freeze(replica.processId());
        Followers.killLinks(master);
        Traffic.set(master.port(), "missed", 2000, 1000, MISSED_BYTES);
        // Wait, because AOF writes lag slightly behind the replies to clients.
        long missedEnd = master.offset();
        await().until(() -> master.infoNumber("replication", "log_written_offset") >= missedEnd);
        await().until(() -> master.infoNumber("replication", "log_segments") > 5);
        Signals.thaw(replica.processId());
        long atReturn = writer.acknowledged();
        await()
            .atMost(Followers.TIMEOUT)
            .until(() -> "up".equals(replica.infoField("replication", "master_link_status")));
        await().until(() -> writer.acknowledged() > atReturn + 100);
        assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
      }
      Followers.awaitEqual(master, replica);
      Map<String, String> sent = master.info("replication");
      // The backlog takes over once the replica is within one block of the stream's end.
      assertThat(Long.parseLong(sent.get("repl_bytes_from_log")))
          .isGreaterThan(MISSED_BYTES - StreamBounds.DEFAULT.blockBytes());
      assertThat(sent.get("last_resync")).contains("partial resync from the AOF");
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    }
  }

  @Test
  void shouldResyncFromTheAofAfterAMasterRestart() {
    try (InProcessServer master = InProcessServer.start(SMALL);
        RealRedis replica = Followers.stock(master.port())) {
      Traffic.set(master.port(), "old", 500, 1000, MEGABYTE);
      Followers.suspendAndDisconnect(master, replica);
      Traffic.set(master.port(), "missed", 2000, 1000, MISSED_BYTES);
      String id = master.infoField("replication", "master_replid");
      long offset = master.offset();
      String digest = master.digest();

      master.stop();
      master.restart();

      assertThat(master.info("replication"))
          .containsEntry("master_replid2", id)
          .containsEntry("master_repl_offset", Long.toString(offset));
      assertThat(master.digest()).isEqualTo(digest);
      Traffic.set(master.port(), "later", 300, 1000, 300_000);
      Signals.thaw(replica.processId());
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      assertThat(master.infoNumber("replication", "repl_bytes_from_log"))
          .isGreaterThan(MISSED_BYTES);
    }
  }

  @Test
  void l5_shouldPartiallyResyncUnderANewIdAfterAMasterCrash() {
    try (LiveServer master = LiveServer.start(SMALL);
        RealRedis replica = Followers.stock(master.port())) {
      Traffic.set(master.port(), "old", 500, 1000, MEGABYTE);
      Followers.suspendAndDisconnect(master, replica);
      Traffic.set(master.port(), "missed", 2000, 1000, MISSED_BYTES);
      String id = master.infoField("replication", "master_replid");
      // Wait for the AOF write only. The page cache survives a kill of the process, so no fsync is
      // needed.
      long offset = master.offset();
      await().until(() -> master.infoNumber("replication", "log_written_offset") >= offset);

      master.kill();
      master.restart();

      Map<String, String> recovered = master.info("replication");
      String newId = recovered.get("master_replid");
      assertThat(newId).isNotEqualTo(id);
      assertThat(recovered).containsEntry("master_replid2", id);
      assertThat(Long.parseLong(recovered.get("second_repl_offset")))
          .isEqualTo(Long.parseLong(recovered.get("master_repl_offset")) + 1);
      assertThat(master.offset()).isGreaterThanOrEqualTo(offset);
      Traffic.set(master.port(), "later", 300, 1000, 300_000);
      Signals.thaw(replica.processId());
      Followers.awaitEqual(master, replica);
      assertThat(replica.info("replication")).containsEntry("master_replid", newId);
      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      assertThat(master.infoNumber("replication", "repl_bytes_from_log"))
          .isGreaterThan(MISSED_BYTES);
    }
  }

  @Test
  @Tag("long")
  void l5_aReplicaAheadOfTheRecoveredMasterShouldGetAFullSync() throws Exception {
    // This test truncates the AOF to simulate a power failure. A real power failure cannot lose
    // fsynced bytes, so disable fsync. Otherwise the master could record the lost bytes as fsynced.
    try (LiveServer master = LiveServer.start("--appendfsync", "no");
        RealRedis ahead = Followers.stock(master.port());
        RealRedis behind = Followers.stock(master.port())) {
      Traffic.set(master.port(), "kept", 200, 1000, 200_000);
      Followers.awaitEqual(master, ahead, behind);
      long seen = master.offset();
      Signals.freeze(behind.processId());
      Followers.killLinks(master);
      Followers.awaitAttached(master, 1);
      Traffic.set(master.port(), "kept", 200, 1000, 200_000);
      master.client().text("SET", "lost", "on the master only");
      Followers.awaitOffset(master, ahead);
      long offset = master.offset();
      await().until(() -> master.infoNumber("replication", "log_written_offset") >= offset);
      master.kill();
      truncateTail(master.logDirectory(), "on the master only".length());

      master.restart();

      long recovered = master.offset();
      assertThat(recovered).isBetween(seen, offset - 1);
      assertThat(master.client().text("GET", "lost")).isEqualTo("(nil)");
      Followers.awaitEqual(master, ahead);
      assertThat(ahead.client().text("GET", "lost")).isEqualTo("(nil)");
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
      assertThat(master.infoField("replication", "last_resync")).contains("full sync");
      Signals.thaw(behind.processId());
      Followers.awaitEqual(master, ahead, behind);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    }
  }

  @Test
  @Tag("long")
  void l7_aSlowReplicaShouldBeServedFromDisk() throws Exception {
    long burst = 96 * MEGABYTE;
    int valueBytes = 32 * 1024;
    try (LiveServer master = LiveServer.startWithResidentHeap(192, SMALL);
        SlowLink link = SlowLink.to(master.port(), FAST);
        RealRedis replica = Followers.stock(link.port())) {
      Followers.awaitAttached(master, 1);
      Traffic.set(master.port(), "burst", 64, valueBytes, burst);
      Followers.awaitEqual(master, replica);
      long fullSyncs = master.infoNumber("stats", "sync_full");
      long demotions = master.infoNumber("replication", "repl_demotions");
      long resident = residentBytes(master);

      link.speed(2 * MEGABYTE);
      Traffic.set(master.port(), "burst", 64, valueBytes, 3 * burst);

      // The master must not keep the writes in memory for the slow replica. Once they are in the
      // AOF, the backlog must free them. It may keep 64 spare blocks of 1 MB for reuse.
      await()
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> assertThat(residentBytes(master) - resident).isLessThan(burst));
      // Wait until the master serves the replica from the AOF instead of the backlog. This takes
      // several seconds, because a few megabytes in the kernel's socket buffer must drain first.
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThat(master.infoNumber("replication", "repl_demotions"))
                  .as(() -> master.info("replication").toString())
                  .isGreaterThan(demotions));
      assertThat(master.infoField("replication", "slave0")).contains("source=log");
      assertThat(master.offset() - link.forwardedBytes()).isGreaterThan(2 * burst);
      link.speed(FAST);
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
      await()
          .atMost(Duration.ofSeconds(20))
          .until(() -> master.infoField("replication", "slave0").contains("source=backlog"));
    }
  }

  private static void truncateTail(Path logDirectory, int bytes) throws IOException {
    Path last = Segments.of(logDirectory).getLast();
    try (RandomAccessFile file = new RandomAccessFile(last.toFile(), "rw")) {
      file.setLength(file.length() - bytes);
    }
  }

  private static long residentBytes(LiveServer server) throws IOException {
    String[] pages = Files.readString(Path.of("/proc/" + server.processId() + "/statm")).split(" ");
    return Long.parseLong(pages[1]) * Pages.PAGE_BYTES;
  }
}
