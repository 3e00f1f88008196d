package dev.millrace.engine.integration.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a former master that is ahead of the new master rolls back to the divergence point and
 * then partially resyncs.
 */
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@Tag("server")
class RejoinTest {
  private static final long FAST = 1L << 32;
  private static final int KEYS = 300;

  /** The Redis or Millrace server to be promoted. */
  private record Successor(Peer peer, Runnable end) implements AutoCloseable {
    static Successor of(String kind) {
      if (kind.equals("redis")) {
        RealRedis redis = RealRedis.start("--enable-debug-command", "yes");
        return new Successor(redis, redis::close);
      }
      LiveServer millrace = LiveServer.start();
      return new Successor(millrace, millrace::close);
    }

    @Override
    public void close() {
      end.run();
    }
  }

  private static void write(Peer to, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      assertThat(to.client().text("SET", prefix + ":" + i, Integer.toString(i))).isEqualTo("OK");
    }
  }

  private static List<Path> discardedTailFiles(LiveServer server) throws IOException {
    try (Stream<Path> files = Files.list(server.logDirectory())) {
      return files
          .filter(file -> String.valueOf(file.getFileName()).startsWith("cut-"))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @CsvSource({"redis,killed", "redis,told", "millrace,killed", "millrace,told"})
  @Tag("long")
  void l5_aFormerMasterShouldRollBackAndPartiallyResync(String kind, String how) throws Exception {
    try (LiveServer old = LiveServer.start("--appendonly", "yes");
        SlowLink link = SlowLink.to(old.port(), FAST);
        Successor successor = Successor.of(kind)) {
      Peer next = successor.peer();
      write(old, "before", KEYS);
      next.follow(link.port());
      Followers.awaitAttached(old, 1);
      assertThat(old.client().call("WAIT", "1", "10000")).isEqualTo(1L);

      link.failAfter(0);
      write(old, "lost", 3);
      next.client().text("REPLICAOF", "NO", "ONE");
      write(next, "new", KEYS);
      long fullSyncs = next.infoNumber("stats", "sync_full");
      if (how.equals("killed")) {
        old.kill();
        old.restart("--replicaof", "127.0.0.1", Integer.toString(next.port()));
      } else {
        old.follow(next.port());
      }

      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).as(old::log).isEqualTo(fullSyncs);
      assertThat(next.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      assertThat(old.client().text("GET", "lost:1")).isEqualTo("(nil)");
      assertThat(old.infoNumber("replication", "last_rollback_bytes_given_up")).isPositive();

      List<Path> discardedTailFiles = discardedTailFiles(old);
      assertThat(discardedTailFiles).hasSize(1);
      // The file must contain exactly the writes that the rollback discarded. Ignore SELECT
      // commands, because the old master may have added one after its replica disconnected.
      String kept = Files.readString(discardedTailFiles.getFirst(), StandardCharsets.ISO_8859_1);
      assertThat(kept.replace("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "")).isEqualTo(lost(3));

      write(next, "after", KEYS);
      Followers.awaitEqual(next, old);
      old.kill();
      old.restart("--replicaof", "127.0.0.1", Integer.toString(next.port()));
      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
      assertThat(discardedTailFiles(old)).isEqualTo(discardedTailFiles);
    }
  }

  /**
   * Simulates a failover that loses writes. The replica {@code next} syncs with the master {@code
   * old}, loses its link, and is then promoted.
   *
   * @param missed writes to the old master while the link is down
   */
  private static void failOverLosingWrites(Peer old, SlowLink link, Peer next, Runnable missed) {
    next.follow(link.port());
    Followers.awaitOffset(old, next);
    link.failAfter(0);
    missed.run();
    next.client().text("REPLICAOF", "NO", "ONE");
    write(next, "new", 10);
  }

  @Test
  void rollbackShouldRestoreAllDataTypesAndFunctions() {
    try (InProcessServer old = InProcessServer.start("--appendonly", "yes");
        SlowLink link = SlowLink.to(old.port(), FAST);
        InProcessServer next = InProcessServer.start()) {
      RespClient client = old.client();
      client.text("FUNCTION", "LOAD", LIBRARY.formatted("'old'"));
      client.text("ZADD", "scores", "1.5", "a", "2", "b");
      client.text("HSET", "hash", "f", "1");
      client.text("RPUSH", "list", "a", "b");
      client.text("BGREWRITEAOF");
      await().until(() -> old.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      client.text("SELECT", "3");
      client.text("XADD", "stream", "5-1", "k", "v");
      client.text("SET", "fleeting", "1", "PX", "1000000");
      client.text("PUBLISH", "news", "once");
      client.text("MULTI");
      client.text("SADD", "set", "x", "y");
      client.text("HINCRBY", "hash", "f", "4");
      client.text("EXEC");
      client.text("FUNCTION", "LOAD", "REPLACE", LIBRARY.formatted("'shared'"));
      failOverLosingWrites(
          old,
          link,
          next,
          () -> {
            client.text("FLUSHALL");
            client.text("FUNCTION", "LOAD", "REPLACE", LIBRARY.formatted("'lost'"));
          });
      old.follow(next.port());
      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).as(old::log).isZero();
      assertThat(old.client().text("FCALL_RO", "which", "0")).isEqualTo("shared");
      client.text("SELECT", "3");
      assertThat(client.text("XLEN", "stream")).isEqualTo("1");
      assertThat((Long) client.call("PTTL", "fleeting")).isPositive();
    }
  }

  private static final String LIBRARY =
      "#!lua name=lib\nredis.register_function{function_name='which',"
          + "callback=function() return %s end,flags={'no-writes'}}";

  private static String resyncs(Peer master) {
    return RespClient.render(master.client().call("MILLRACE", "RESYNCS"));
  }

  @Test
  void shouldFindTheDivergencePointAfterMissingSeveralFailovers() {
    try (InProcessServer first = InProcessServer.start("--appendonly", "yes");
        SlowLink link = SlowLink.to(first.port(), FAST);
        InProcessServer second = InProcessServer.start();
        InProcessServer third = InProcessServer.start();
        InProcessServer chained = InProcessServer.start()) {
      write(first, "before", KEYS);
      chained.follow(first.port());
      third.follow(first.port());
      Followers.awaitEqual(first, chained, third);
      failOverLosingWrites(first, link, second, () -> write(first, "lost", 5));
      Followers.awaitEqual(first, chained, third);
      // The third server is ahead of the promoted replica.
      third.follow(second.port());
      Followers.awaitEqual(second, third);
      assertThat(second.infoNumber("stats", "sync_full")).as(() -> resyncs(second)).isZero();
      for (Peer next : List.of(third, second, third)) {
        next.client().text("REPLICAOF", "NO", "ONE");
        write(next, "again", 5);
        Peer other = next == third ? second : third;
        other.follow(next.port());
        Followers.awaitEqual(next, other);
      }
      long fullSyncs = third.infoNumber("stats", "sync_full");
      long firstFullSyncs = first.infoNumber("stats", "sync_full");

      // The first server and its replica both have writes that the new master lacks. Both must roll
      // back those writes.
      first.follow(third.port());
      Followers.awaitEqual(third, first, chained);
      assertThat(third.infoNumber("stats", "sync_full"))
          .as(() -> resyncs(third))
          .isEqualTo(fullSyncs);
      assertThat(first.infoNumber("stats", "sync_full"))
          .as(() -> resyncs(first))
          .isEqualTo(firstFullSyncs);
      assertThat(chained.infoNumber("replication", "last_rollback_bytes_given_up")).isPositive();
    }
  }

  /**
   * A rollback needs a base snapshot from before the divergence point. After an AOF rewrite, the
   * server keeps that older snapshot only if it fits within aof-retention-size.
   */
  @ParameterizedTest
  @CsvSource({"1gb,0,", "0,1,no base from before the divergence point is retained"})
  @Tag("long")
  void aRewriteAfterDivergenceShouldNotPreventRollback(
      String retention, long fullSyncs, String reason) {
    try (LiveServer old =
            LiveServer.start("--appendonly", "yes", "--aof-retention-size", retention);
        SlowLink link = SlowLink.to(old.port(), FAST);
        InProcessServer next = InProcessServer.start()) {
      write(old, "before", KEYS);
      failOverLosingWrites(
          old,
          link,
          next,
          () -> {
            write(old, "lost", 5);
            old.client().text("BGREWRITEAOF");
            await().until(() -> old.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
            write(old, "lost too", 5);
          });
      old.follow(next.port());
      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).as(old::log).isEqualTo(fullSyncs);
      if (reason != null) {
        assertThat(old.log()).contains(reason);
      }
    }
  }

  @Test
  void shouldFallBackToAFullSyncIfTheMasterDeniesInfo() {
    try (LiveServer old =
            LiveServer.start(
                "--appendonly", "yes", "--masteruser", "replica", "--masterauth", "secret");
        SlowLink link = SlowLink.to(old.port(), FAST);
        InProcessServer next = InProcessServer.start()) {
      write(old, "before", KEYS);
      failOverLosingWrites(old, link, next, () -> write(old, "lost", 5));
      next.client()
          .text("ACL", "SETUSER", "replica", "on", ">secret", "+ping", "+psync", "+replconf");
      old.follow(next.port());
      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(old.log()).contains("Cannot read the master's replication IDs from INFO");
    }
  }

  @ParameterizedTest
  @CsvSource({"disabled,LOADING", "swapdb,'4'"})
  @Tag("long")
  void readsDuringRollbackShouldRespectReplDisklessLoad(String load, String read) {
    try (InProcessServer old =
            InProcessServer.start(
                "--repl-diskless-load", load, "--loading-process-events-interval-bytes", "1024");
        SlowLink link = SlowLink.to(old.port(), FAST);
        InProcessServer next = InProcessServer.start()) {
      write(old, "before", KEYS);
      failOverLosingWrites(old, link, next, () -> write(old, "lost", 5));
      old.client().text("CONFIG", "SET", "key-load-delay", "10000");
      old.follow(next.port());
      await().until(() -> old.infoNumber("replication", "master_rollback_in_progress") == 1);
      assertThat(old.infoNumber("replication", "master_rollback_total_bytes")).isPositive();
      assertThat(RespClient.render(old.client().call("GET", "lost:4"))).contains(read);
      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).as(old::log).isZero();
    }
  }

  @Test
  @Tag("long")
  void promotionShouldCancelARollbackInProgress() {
    try (LiveServer old = LiveServer.start("--appendonly", "yes");
        SlowLink link = SlowLink.to(old.port(), FAST);
        InProcessServer next = InProcessServer.start()) {
      write(old, "before", KEYS);
      failOverLosingWrites(old, link, next, () -> write(old, "lost", 5));
      old.client().text("CONFIG", "SET", "key-load-delay", "10000");
      old.follow(next.port());
      await().until(() -> old.infoNumber("replication", "master_rollback_in_progress") == 1);
      old.client().text("REPLICAOF", "NO", "ONE");
      assertThat(old.client().text("GET", "lost:4")).isEqualTo("4");
      write(old, "again", 5);
      old.client().text("WAITAOF", 1, 0, 0);
      old.kill();
      old.restart();
      assertThat(old.client().text("GET", "lost:4")).isEqualTo("4");
      assertThat(old.client().text("GET", "again:4")).isEqualTo("4");

      old.follow(next.port());
      Followers.awaitEqual(next, old);
      assertThat(next.infoNumber("stats", "sync_full")).as(old::log).isZero();
    }
  }

  private static String lost(int keys) {
    StringBuilder all = new StringBuilder();
    for (int i = 0; i < keys; i++) {
      all.append("*3\r\n$3\r\nSET\r\n$6\r\nlost:").append(i).append("\r\n$1\r\n").append(i);
      all.append("\r\n");
    }
    return all.toString();
  }
}
