package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedMaster;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.engine.testing.ScriptedMaster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a replica's full sync, including truncated or corrupt RDBs, and what clients see during the
 * load.
 */
@Timeout(180)
@SuppressWarnings("NullAway") // a null reply would fail the test anyway
@Tag("server")
class FullSyncTest {
  private static final String ID = "a".repeat(40);

  /**
   * Clients get LOADING errors only if the RDB is larger than this setting. Tests lower the setting
   * so that they can observe a load in progress.
   */
  private static final String SHOW_LOADING = "loading-process-events-interval-bytes 1024";

  private static final int KEYS = 300;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static byte[] validRdb;

  @TempDir Path directory;

  @BeforeAll
  static void createRdb(@TempDir Path directory) {
    try (InProcessServer source = InProcessServer.start(directory, "--rdbcompression", "no")) {
      RespClient client = source.client();
      for (int i = 0; i < KEYS; i++) {
        client.text("SET", "new:" + i, "v".repeat(500));
      }
      client.text("HSET", "hash", "field", "value");
      client.text("SELECT", "3");
      client.text("RPUSH", "list", "a", "b");
      client.text("FUNCTION", "LOAD", library("new"));
      try (RawReplica replica = RawReplica.psync(source.port())) {
        validRdb = replica.rdb();
      }
    }
  }

  private static String library(String answer) {
    return "#!lua name=lib\n"
        + "redis.register_function{function_name='f', flags={'no-writes'}, callback=function()"
        + " return '"
        + answer
        + "' end}";
  }

  /** Returns the RDB with the given fault injected. */
  private static byte[] corrupted(String fault) {
    byte[] rdb = validRdb.clone();
    int middle = rdb.length / 2;
    switch (fault) {
      case "a flipped byte" -> rdb[middle] ^= 1;
      case "an unknown type" -> {
        // Overwrite the type byte of the first key, which comes two bytes before the key's name.
        int key = indexOf(rdb, "new:");
        rdb[key - 2] = 99;
      }
      case "cut short" -> rdb = Arrays.copyOf(rdb, middle);
      case "bytes after its end" -> rdb = Arrays.copyOf(rdb, rdb.length + 7);
      default -> throw new IllegalArgumentException(fault);
    }
    return rdb;
  }

  private static int indexOf(byte[] bytes, String text) {
    for (int i = 0; i < bytes.length - text.length(); i++) {
      if (new String(bytes, i, text.length(), java.nio.charset.StandardCharsets.ISO_8859_1)
          .equals(text)) {
        return i;
      }
    }
    throw new IllegalStateException("no " + text);
  }

  @Simulated
  @ParameterizedTest
  @CsvSource({
    "a flipped byte, swapdb, yes",
    "a flipped byte, disabled, no",
    "an unknown type, disabled, yes",
    "cut short, swapdb, no",
    "cut short, disabled, yes",
    "bytes after its end, swapdb, yes"
  })
  void aCorruptRdbShouldBeDiscardedAndRequestedAgain(String fault, String mode, String appendonly) {
    try (ScriptedMaster master =
            SimulatedMaster.start(ScriptedMaster.fullSync(ID, 1000, corrupted(fault)));
        SimulatedServer replica =
            SimulatedServer.start(
                "repl-diskless-load " + mode, "appendonly " + appendonly, SHOW_LOADING)) {
      RespClient client = replica.client();
      client.text("SET", "old", "data");
      client.text("FUNCTION", "LOAD", library("old"));
      CountDownLatch hold = new CountDownLatch(1);
      master.then(link -> sendValidRdbAfter(hold, link));
      replica.beginToFollow(master.address());
      eventually(() -> master.syncRequests().size() == 2);
      // The replica has rejected the corrupt RDB and is waiting for a new one. Clients must not see
      // any data from the corrupt RDB.
      boolean kept = mode.equals("swapdb");
      assertThat(client.text("DBSIZE")).isEqualTo(kept ? "1" : "0");
      assertThat(client.text("GET", "old")).isEqualTo(kept ? "data" : "(nil)");
      assertThat(RespClient.render(client.call("FCALL", "f", "0")))
          .contains(kept ? "old" : "ERR Function not found");
      assertThat(replica.infoNumber("persistence", "loading")).isZero();
      hold.countDown();
      awaitLoaded(replica, 2000);
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"swapdb", "disabled", "on-empty-db"})
  void losingTheLinkMidTransferShouldKeepTheOldDataset(String mode) {
    byte[] half = Arrays.copyOf(validRdb, validRdb.length / 2);
    try (ScriptedMaster master =
            SimulatedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + ID + " 1000\r\n$" + validRdb.length + "\r\n");
              link.send(half);
            });
        SimulatedServer replica =
            SimulatedServer.start("repl-diskless-load " + mode, SHOW_LOADING)) {
      replica.client().text("SET", "old", "data");
      CountDownLatch hold = new CountDownLatch(1);
      master.then(link -> sendValidRdbAfter(hold, link));
      replica.beginToFollow(master.address());
      eventually(() -> master.syncRequests().size() == 2);
      assertThat(replica.client().text("GET", "old")).isEqualTo("data");
      assertThat(replica.client().text("DBSIZE")).isEqualTo("1");
      hold.countDown();
      awaitLoaded(replica, 2000);
    }
  }

  @Simulated
  @Test
  void aCorruptRdbShouldBeDiscardedBeforeTheTransferEnds() {
    byte[] start = Arrays.copyOf(corrupted("an unknown type"), 2000);
    try (ScriptedMaster master = SimulatedMaster.start(link -> sendAndHang(start, link));
        SimulatedServer replica = SimulatedServer.start("repl-timeout 600", SHOW_LOADING)) {
      master.then(ScriptedMaster.fullSync(ID, 2000, validRdb));
      replica.beginToFollow(master.address());
      awaitLoaded(replica, 2000);
    }
  }

  @Test
  @Tag("long")
  void aShutdownDuringAFullSyncShouldStopTheRdbReaderThread() {
    byte[] half = Arrays.copyOf(validRdb, validRdb.length / 2);
    try (ScriptedMaster master = ScriptedMaster.start(link -> sendAndHang(half, link))) {
      try (InProcessServer replica =
          InProcessServer.start(
              directory, ("--repl-timeout 600 --" + SHOW_LOADING).split(" ", -1))) {
        replica.follow(master.port());
        await().atMost(TIMEOUT).until(FullSyncTest::isReadingAhead);
      }
      await().atMost(TIMEOUT).until(() -> !isReadingAhead());
    }
  }

  private static boolean isReadingAhead() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals("rdb-reader"));
  }

  /**
   * Starts a full sync that hangs: announces the whole RDB's length, sends only the given bytes,
   * and keeps the link open.
   */
  private static void sendAndHang(byte[] part, ScriptedMaster.Link link) throws IOException {
    link.handshake();
    link.send("+FULLRESYNC " + ID + " 1000\r\n$" + validRdb.length + "\r\n");
    link.send(part);
    link.readUntilClosed();
  }

  @Simulated
  @Test
  void shouldLoadADisklessRdbDelimitedByAnEofMark() {
    String mark = "m".repeat(40);
    try (ScriptedMaster master =
            SimulatedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + ID + " 1000\r\n$EOF:" + mark + "\r\n");
              for (int at = 0; at < validRdb.length; at += 997) {
                link.send(Arrays.copyOfRange(validRdb, at, Math.min(validRdb.length, at + 997)));
              }
              link.send(mark);
              link.readUntilClosed();
            });
        SimulatedServer replica = SimulatedServer.start()) {
      replica.beginToFollow(master.address());
      awaitLoaded(replica, 1000);
    }
  }

  @Simulated
  @Test
  void shouldFallBackToSyncIfTheMasterLacksPsync() {
    String unknown = "-ERR unknown command\r\n";
    ScriptedMaster.Script old =
        link -> {
          String command = link.command();
          while (!command.equals("SYNC")) {
            link.send(command.equals("PING") ? "+PONG\r\n" : unknown);
            command = link.command();
          }
          link.send("\n\n");
          link.sendDataset(validRdb);
          link.send("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n");
          link.send("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n*1\r\n$4\r\nPING\r\n");
          sleepMillis(1500);
        };
    try (ScriptedMaster master = SimulatedMaster.start(old, old);
        SimulatedServer replica = SimulatedServer.start()) {
      replica.beginToFollow(master.address());
      eventually(() -> RespClient.render(replica.client().call("GET", "k")).equals("v"));
      assertThat(replica.client().text("DBSIZE")).isEqualTo(Integer.toString(KEYS + 2));
      // This master does not support PSYNC. After it closes the link, the replica must therefore do
      // another full sync.
      eventually(() -> master.syncRequests().size() == 4);
      assertThat(master.received()).noneMatch(each -> each.startsWith("REPLCONF ACK"));
      assertThat(master.syncRequests().get(1)).isEqualTo("SYNC");
      assertThat(master.syncRequests().get(3)).isEqualTo("SYNC");
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  void shouldServeTheOldDatasetDuringAFullSync(String appendonly) {
    CountDownLatch second = new CountDownLatch(1);
    CountDownLatch rest = new CountDownLatch(1);
    int half = validRdb.length / 2;
    try (ScriptedMaster master =
            SimulatedMaster.start(
                link -> {
                  link.handshake();
                  link.send("+FULLRESYNC " + ID + " 1000\r\n");
                  link.sendDataset(validRdb);
                  second.await();
                },
                link -> {
                  link.handshake();
                  link.send("+FULLRESYNC " + ID + " 9000\r\n$" + validRdb.length + "\r\n");
                  link.send(Arrays.copyOf(validRdb, half));
                  rest.await();
                  link.send(Arrays.copyOfRange(validRdb, half, validRdb.length));
                  link.readUntilClosed();
                });
        SimulatedServer replica =
            SimulatedServer.start(
                "appendonly " + appendonly, "replica-read-only no", SHOW_LOADING)) {
      replica.beginToFollow(master.address());
      awaitLoaded(replica, 1000);
      RespClient client = replica.client();
      client.text("SET", "mine", "old");
      client.text("DEL", "new:0");
      second.countDown();
      eventually(() -> replica.infoNumber("persistence", "async_loading") == 1);
      assertThat(replica.infoNumber("persistence", "loading")).isZero();
      assertThat(replica.infoNumber("persistence", "loading_total_bytes"))
          .isEqualTo(validRdb.length);
      assertThat(client.text("EVAL", "return redis.call('get', KEYS[1])", "1", "mine"))
          .isEqualTo("old");
      assertThat(client.text("FCALL", "f", "0")).isEqualTo("new");
      assertThat(client.text("DBSIZE")).isEqualTo(Integer.toString(KEYS + 1));
      try (RespClient listener = replica.connect();
          RespClient watching = replica.connect()) {
        listener.call("SUBSCRIBE", "channel");
        assertThat(client.text("PUBLISH", "channel", "heard")).isEqualTo("1");
        assertThat(RespClient.render(listener.read())).contains("heard");
        assertThat(watching.text("WATCH", "mine")).isEqualTo("OK");
        assertThat(watching.text("MULTI")).isEqualTo("OK");
        assertThat(watching.text("GET", "mine")).isEqualTo("QUEUED");
        assertThat(client.call("SAVE")).isEqualTo(loadingError());
        rest.countDown();
        eventually(() -> replica.infoField("replication", "master_link_status").equals("up"));
        assertThat(watching.text("EXEC")).isEqualTo("(nil)");
      }
      assertThat(client.text("GET", "mine")).isEqualTo("(nil)");
      awaitLoaded(replica, 9000);
    }
  }

  @Simulated
  @Test
  void anEmptyReplicaShouldRejectReadsDuringItsFirstSync() {
    CountDownLatch rest = new CountDownLatch(1);
    int half = validRdb.length / 2;
    try (ScriptedMaster master =
            SimulatedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + ID + " 1000\r\n$" + validRdb.length + "\r\n");
              link.send(Arrays.copyOf(validRdb, half));
              rest.await();
              link.send(Arrays.copyOfRange(validRdb, half, validRdb.length));
              link.readUntilClosed();
            });
        SimulatedServer replica = SimulatedServer.start(SHOW_LOADING)) {
      RespClient client = replica.client();
      replica.beginToFollow(master.address());
      eventually(() -> replica.infoNumber("persistence", "loading") == 1);
      assertThat(replica.info("replication")).containsEntry("slave_priority", "0");
      assertThat(client.call("GET", "old")).isEqualTo(loadingError());
      assertThat(client.text("WATCH", "old")).isEqualTo("OK");
      rest.countDown();
      awaitLoaded(replica, 1000);
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void l5_promotionAfterAFailedLoadShouldStartANewAof(boolean clean) {
    try (ScriptedMaster master =
            SimulatedMaster.start(ScriptedMaster.fullSync(ID, 1000, corrupted("a flipped byte")));
        SimulatedServer replica =
            SimulatedServer.start("repl-diskless-load disabled", SHOW_LOADING)) {
      replica.client().text("SET", "old", "data");
      String before = replica.infoField("replication", "master_replid");
      master.then(link -> {
        link.handshake();
        link.readUntilClosed();
      });
      replica.beginToFollow(master.address());
      eventually(() -> master.syncRequests().size() == 2);
      // The failed load has already discarded the old dataset. The replica must therefore request a
      // full sync instead of resuming from its old offset.
      assertThat(master.syncRequests().get(1)).isEqualTo("PSYNC ? -1");
      assertThat(replica.info("replication")).containsEntry("slave_priority", "0");
      assertThat(replica.client().text("BGREWRITEAOF")).contains("scheduled");
      assertThat(replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(replica.client().text("SET", "after", "promotion")).isEqualTo("OK");
      assertThat(replica.infoField("replication", "master_replid")).isNotEqualTo(before);
      assertThat(replica.infoField("replication", "master_replid2")).isEqualTo("0".repeat(40));
      long end = replica.offset();
      eventually(() -> replica.infoNumber("replication", "log_durable_offset") >= end);
      if (clean) {
        replica.stop();
      } else {
        replica.kill();
      }
      replica.restart();
      assertThat(replica.client().text("GET", "old")).isEqualTo("(nil)");
      assertThat(replica.client().text("GET", "after")).isEqualTo("promotion");
      assertThat(replica.client().text("DBSIZE")).isEqualTo("1");
    }
  }

  @Simulated
  @Test
  void l5_aRestartAfterAFailedLoadShouldRecoverTheOldAof() {
    try (ScriptedMaster master =
            SimulatedMaster.start(ScriptedMaster.fullSync(ID, 1000, corrupted("cut short")));
        SimulatedServer replica =
            SimulatedServer.start("repl-diskless-load disabled", SHOW_LOADING)) {
      replica.client().text("SET", "old", "data");
      long end = replica.offset();
      eventually(() -> replica.infoNumber("replication", "log_durable_offset") >= end);
      master.then(link -> {
        link.handshake();
        link.readUntilClosed();
      });
      replica.beginToFollow(master.address());
      eventually(() -> master.syncRequests().size() == 2);
      assertThat(replica.log().toLowerCase(Locale.ROOT))
          .contains("discarding the master's dataset");
      replica.kill();
      replica.restart();
      assertThat(replica.client().text("GET", "old")).isEqualTo("data");
      assertThat(replica.client().text("DBSIZE")).isEqualTo("1");
    }
  }

  @Simulated
  @Test
  void aFullSyncAtOffsetZeroShouldAllowALaterPartialResync() {
    try (ScriptedMaster master =
            SimulatedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + ID + " 0\r\n");
              link.sendDataset(validRdb);
            });
        SimulatedServer replica = SimulatedServer.start()) {
      master.then(link -> {
        link.handshake();
        link.send("+CONTINUE\r\n");
        link.readUntilClosed();
      });
      replica.beginToFollow(master.address());
      eventually(() -> master.syncRequests().size() == 2);
      assertThat(master.syncRequests().get(1)).isEqualTo("PSYNC " + ID + " 1");
      awaitLoaded(replica, 0);
    }
  }

  @Simulated
  @Test
  void aReplicaWithoutAnAofShouldServeSubReplicas() {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer middle = SimulatedServer.start("appendonly no");
        SimulatedServer last = SimulatedServer.start("appendonly no")) {
      master.client().text("SELECT", "2");
      master.client().text("SET", "k", "v");
      middle.beginToFollow(master.address());
      middle.awaitEqual(master);
      last.beginToFollow(middle.address());
      last.awaitEqual(master);
      master.client().text("INCR", "counter");
      middle.awaitEqual(master);
      last.awaitEqual(master);
      // The replica "middle" started without an AOF, but created one to serve its sub-replica.
      // Force another full sync of "middle", to check that it also works with that AOF.
      middle.client().text("REPLICAOF", "NO", "ONE");
      middle.client().text("SET", "own", "way");
      master.client().text("SET", "other", "way");
      middle.beginToFollow(master.address());
      middle.awaitEqual(master);
      last.awaitEqual(master);
      assertThat(last.client().text("GET", "own")).isEqualTo("(nil)");
    }
  }

  @Simulated
  @Test
  void l5_aRestartFromRdbShouldAllowPartialResyncOnlyIfNoWriteWasLost() {
    try (SimulatedServer master = SimulatedServer.start("appendonly no", "save 3600 1");
        SimulatedServer replica = SimulatedServer.start("appendonly no")) {
      master.client().text("SELECT", "5");
      master.client().text("SET", "k", "v");
      replica.beginToFollow(master.address());
      replica.awaitEqual(master);
      master.client().text("SET", "before", "restart", "PX", "1");
      eventually(() -> master.infoNumber("stats", "expired_keys") == 1);
      replica.awaitEqual(master);
      master.stop();
      master.restart();
      master.client().text("SELECT", "5");
      master.client().text("SET", "after", "restart");
      replica.awaitEqual(master);
      assertThat(master.infoNumber("stats", "sync_full")).isZero();
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      // Replicate a write, and then kill the master. The master restarts from its last RDB, which
      // lacks that write. The replica is then ahead of the master and needs a full sync.
      master.client().text("SET", "lost", "by the crash");
      replica.awaitOffset(master);
      master.kill();
      master.restart();
      replica.awaitEqual(master);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      replica.client().text("SELECT", "5");
      assertThat(replica.client().text("GET", "lost")).isEqualTo("(nil)");
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"swapdb", "disabled"})
  void clientsShouldGetNoLoadingErrorWhileASmallRdbLoads(String mode) {
    try (ScriptedMaster master =
            SimulatedMaster.start(link -> {
              link.handshake();
              link.send("+FULLRESYNC " + ID + " 1000\r\n");
              link.sendDataset(validRdb);
              link.readUntilClosed();
            });
        SimulatedServer replica = SimulatedServer.start("repl-diskless-load " + mode)) {
      replica.beginToFollow(master.address());
      Object seen;
      do {
        seen = replica.client().call("GET", "new:0");
        assertThat(seen).isNotEqualTo(loadingError());
      } while (seen == null);
      awaitLoaded(replica, 1000);
    }
  }

  private static RespError loadingError() {
    return new RespError("LOADING Redis is loading the dataset in memory");
  }

  private void sendValidRdbAfter(CountDownLatch hold, ScriptedMaster.Link link)
      throws IOException, InterruptedException {
    link.handshake();
    hold.await();
    link.send("+FULLRESYNC " + ID + " 2000\r\n");
    link.sendDataset(validRdb);
    link.readUntilClosed();
  }

  private static void awaitLoaded(SimulatedServer replica, long offset) {
    eventually(() ->
        replica.infoField("replication", "master_link_status").equals("up")
            && replica.offset() == offset);
    RespClient client = replica.client();
    assertThat(client.text("DBSIZE")).isEqualTo(Integer.toString(KEYS + 1));
    assertThat(client.text("GET", "new:7")).hasSize(500);
    assertThat(client.text("HGET", "hash", "field")).isEqualTo("value");
    assertThat(client.text("FCALL", "f", "0")).isEqualTo("new");
    client.text("SELECT", "3");
    assertThat(client.text("LLEN", "list")).isEqualTo("2");
    client.text("SELECT", "0");
  }
}
