package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import dev.millrace.process.SlowLink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests resync, rollback and delayed apply on an AOF whose older segments are compressed. */
@Timeout(240)
@Tag("server")
class CompressedSegmentsTest {
  private static final String[] COMPRESSING = {
    "--aof-compression", "yes", "--aof-segment-size", "1mb", "--repl-backlog-size", "256kb"
  };

  @Test
  void stockRedisResyncsFromCompressedSegments() {
    try (InProcessServer master = InProcessServer.start(COMPRESSING);
        RealRedis replica = Followers.stock(master.port())) {
      write(master, "old", 10);
      Followers.suspendAndDisconnect(master, replica);
      write(master, "missed", 300);
      rewriteAndCompress(master);
      assertThat(master.infoNumber("replication", "log_plain_bytes")).isEqualTo(master.offset());
      assertThat(master.infoNumber("replication", "log_stored_bytes"))
          .isLessThan(master.offset() / 3);

      master.stop();
      master.restart();
      Signals.thaw(replica.processId());

      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      master.stop();
      try (RealRedis stock =
          RealRedis.startIn(
              master.directory(), "--appendonly", "yes", "--enable-debug-command", "yes")) {
        assertThat(stock.digest()).isEqualTo(replica.digest());
      }
    }
  }

  @Test
  @Tag("long")
  void l5_anOldMasterCanRollBackWhenItsSegmentsAreCompressed() {
    try (InProcessServer old = InProcessServer.start(COMPRESSING);
        SlowLink link = SlowLink.to(old.port(), 1L << 32);
        InProcessServer next = InProcessServer.start()) {
      write(old, "before the base", 100);
      next.follow(link.port());
      Followers.awaitOffset(old, next);
      write(old, "shared", 300);
      Followers.awaitOffset(old, next);
      link.failAfter(0);
      write(old, "lost", 200);
      rewriteAndCompress(old);
      next.client().text("REPLICAOF", "NO", "ONE");
      write(next, "new", 10);

      old.follow(next.port());

      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).isZero();
      assertThat(old.infoNumber("replication", "last_rollback_bytes_given_up")).isPositive();
      old.stop();
      old.restart();
      assertThat(old.digest()).isEqualTo(next.digest());
    }
  }

  @Test
  @Tag("long")
  void aDelayedReplicaCompressesOnlyAppliedSegments() {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer replica = InProcessServer.start(COMPRESSING)) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      write(master, "applied", 200);
      Followers.awaitEqual(master, replica);
      rewriteAndCompress(replica);
      replica.client().text("CONFIG", "SET", "repl-apply-delay", "3600");
      write(master, "delayed", 200);
      await()
          .until(() -> replica.infoNumber("replication", "log_written_offset") >= master.offset());

      replica.stop();
      replica.restart(
          "--repl-apply-delay",
          "3600",
          "--replicaof",
          "127.0.0.1",
          Integer.toString(master.port()));

      assertThat(replica.infoNumber("replication", "log_compressed_segments")).isPositive();
      assertThat(replica.client().text("DBSIZE")).isEqualTo("200");
      replica.client().text("CONFIG", "SET", "repl-apply-delay", "0");
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isOne();
    }
  }

  private static void write(Peer server, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      server.client().text("SET", prefix + ":" + i, (prefix + i).repeat(10_000 / prefix.length()));
    }
  }

  private static void rewriteAndCompress(Peer server) {
    server.client().text("BGREWRITEAOF");
    await()
        .atMost(Followers.TIMEOUT)
        .until(() ->
            server.infoNumber("persistence", "aof_rewrite_in_progress") == 0
                && server.infoNumber("replication", "log_compressed_segments") > 0
                && server.infoNumber("replication", "log_stored_bytes") < 300_000);
  }
}
