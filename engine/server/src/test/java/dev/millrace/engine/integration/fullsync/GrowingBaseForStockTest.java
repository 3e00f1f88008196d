package dev.millrace.engine.integration.fullsync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.engine.integration.BrokenSync;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Zstd;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that stock Redis and Valkey take a base that is sent while it is being written. */
@Tag("server")
@Timeout(120)
class GrowingBaseForStockTest {
  private static final int BASE_BYTES = 8 << 20;

  @TempDir Path directory;

  private static InProcessServer filled() {
    InProcessServer master =
        InProcessServer.start(
            "--snapshot-max-rate",
            "1mb",
            "--repl-ping-replica-period",
            "1",
            "--repl-compression",
            "zstd",
            "--loading-process-events-interval-bytes",
            "100000");
    Traffic.set(master.port(), "key", Integer.MAX_VALUE, 1000, BASE_BYTES);
    return master;
  }

  /**
   * Waits until a part of the base is sent, lets the snapshot crawl for a while, and then finish.
   */
  private static void pauseInMidSync(Peer master, Duration pause) {
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> master.infoNumber("replication", "repl_bytes_from_base") > 0);
    master.client().text("CONFIG", "SET", "snapshot-max-rate", "1");
    await()
        .during(pause)
        .until(() -> master.infoNumber("persistence", "rdb_bgsave_in_progress") == 1);
    master.client().text("CONFIG", "SET", "snapshot-max-rate", "0");
  }

  private static void sync(Peer replica, Duration pause) {
    try (InProcessServer master = filled()) {
      replica.follow(master.port());
      pauseInMidSync(master, pause);
      master.client().text("SET", "after", "base");
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"disabled", "swapdb"})
  void redis7LoadsAGrowingBase(String load) {
    try (RealRedis replica =
        RealRedis.start("--enable-debug-command", "yes", "--repl-diskless-load", load)) {
      sync(replica, Duration.ZERO);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "REDIS_8,--repl-rdb-channel,yes,swapdb",
    "REDIS_8,--repl-rdb-channel,yes,disabled",
    "REDIS_8,--repl-rdb-channel,no,swapdb",
    "VALKEY_9,--dual-channel-replication-enabled,yes,swapdb",
    "VALKEY_9,--dual-channel-replication-enabled,no,disabled"
  })
  void laterPeersOutlastASlowSnapshot(LaterPeers peer, String channel, String isOn, String load) {
    try (RealRedis replica =
        peer.start(
            "--enable-debug-command",
            "yes",
            "--repl-timeout",
            "3",
            channel,
            isOn,
            "--repl-diskless-load",
            load)) {
      sync(replica, Duration.ofSeconds(6));
    }
  }

  @Test
  void redisCliFetchesAGrowingBase() throws Exception {
    Path fetched = directory.resolve("dump.rdb");
    try (InProcessServer master = filled()) {
      Process cli =
          new ProcessBuilder(
                  "redis-cli",
                  "-h",
                  "127.0.0.1",
                  "-p",
                  Integer.toString(master.port()),
                  "--rdb",
                  fetched.toString())
              .start();
      pauseInMidSync(master, Duration.ZERO);
      assertThat(cli.waitFor()).isZero();
      assertThat(fetched)
          .hasSameBinaryContentAs(
              Collections.max(BrokenSync.files(master.logDirectory(), "base-")));
    }
  }

  @Tag("long")
  @Test
  void theOneZstdFrameForValkeyKeepsArrivingWhileTheSnapshotCrawls() throws IOException {
    try (InProcessServer master = filled();
        RespClient peer = RespClient.connect(master.port())) {
      peer.call("REPLCONF", "version", "9.2.0", "capa", "eof", "capa", "zstd");
      peer.send("PSYNC", "?", "-1");
      assertThat(peer.nextLine()).startsWith("+FULLRESYNC");
      String mark = peer.nextLine().substring("$EOF:".length());
      master.client().text("CONFIG", "SET", "snapshot-max-rate", "1");
      StringBuilder received = new StringBuilder();
      for (int i = 0; i < 5; i++) {
        await().until(peer::hasInput);
        while (peer.hasInput()) {
          received.append((char) (peer.readBytes(1)[0] & 0xff));
        }
      }
      master.client().text("CONFIG", "SET", "snapshot-max-rate", "0");
      while (received.indexOf(mark, received.length() - mark.length()) < 0) {
        received.append((char) (peer.readBytes(1)[0] & 0xff));
      }
      byte[] frame = received.substring(0, received.length() - mark.length()).getBytes(ISO_8859_1);
      assertThat(Collections.max(BrokenSync.files(master.logDirectory(), "base-")))
          .hasBinaryContent(Zstd.unwrap(directory, Envelope.RDB, frame));
    }
  }
}
