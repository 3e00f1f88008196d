package dev.millrace.engine.integration.fullsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.engine.testing.ScriptedMaster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests Valkey 8's dual-channel full sync, mostly without a real Valkey. The scripted peers follow
 * the handshake in Valkey's source.
 */
@Timeout(180)
@Tag("server")
class DualChannelTest {
  private static final String ID = "c".repeat(40);
  private static final long OFFSET = 7000;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Test
  void l1_shouldSendRdbAndStreamOnSeparateConnections() {
    try (InProcessServer master = InProcessServer.start();
        RespClient first = RespClient.connect(master.port())) {
      master.client().text("SET", "before", "v");
      handshake(first);
      assertThat(first.text("PSYNC", "?", "-1")).isEqualTo("DUALCHANNELSYNC");
      try (RespClient second = RespClient.connect(master.port())) {
        String[] endOffFields = requestRdb(second);
        // Write after the master has taken its snapshot, but before the replica requests the
        // replication stream. The master must keep this write in its AOF, and send it when the
        // replica sends PSYNC again.
        master.client().text("SELECT", "3");
        master.client().text("SET", "during", "sync");
        assertThat(first.call("REPLCONF", "set-rdb-client-id", "999999"))
            .isEqualTo(new RespError("ERR Unrecognized RDB client id 999999"));
        assertThat(first.text("REPLCONF", "set-rdb-client-id", endOffFields[3])).isEqualTo("OK");
        long offset = Long.parseLong(endOffFields[0]);
        assertThat(first.text("PSYNC", endOffFields[1], Long.toString(offset + 1)))
            .isEqualTo("CONTINUE " + endOffFields[1]);
        assertThat(master.info("replication").toString()).contains("state=send_bulk_and_stream");
        String stream =
            "*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n*3\r\n$3\r\nSET\r\n$6\r\nduring\r\n$4\r\nsync\r\n";
        assertThat(new String(first.readBytes(stream.length()), StandardCharsets.US_ASCII))
            .isEqualTo(stream);
        assertThat(offset + stream.length()).isEqualTo(master.offset());
        assertThat(text(dataset(second))).contains("before").doesNotContain("during");
      }
      first.send("REPLCONF", "ACK", Long.toString(master.offset()));
      await()
          .atMost(TIMEOUT)
          .until(() -> master.info("replication").toString().contains("state=online"));
      // The second PSYNC is part of the full sync, so INFO must not count it as a partial resync.
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
      assertThat(master.infoNumber("stats", "sync_partial_err")).isZero();
      assertThat(resyncs(master)).contains("done").doesNotContain("under-way", "broken-off");
    }
  }

  @Test
  void aFullSyncThatIsChosenAfterReadingTheAofShouldBeAnnouncedAndRecordedWithItsReason() {
    try (InProcessServer master = InProcessServer.start();
        RespClient first = RespClient.connect(master.port())) {
      master.client().text("CONFIG", "SET", "repl-backlog-size", "16kb");
      for (int i = 0; i < 8; i++) {
        master.client().text("SET", "key", "v".repeat(1 << 20));
      }
      await()
          .until(() -> master.infoNumber("replication", "repl_backlog_first_byte_offset") > 1000);
      handshake(first);

      String id = master.infoField("replication", "master_replid");
      String withinACommand = "1000";
      assertThat(first.text("PSYNC", id, withinACommand)).isEqualTo("DUALCHANNELSYNC");
      try (RespClient second = RespClient.connect(master.port())) {
        requestRdb(second);
        assertThat(resyncs(master)).contains(id).doesNotContain("first-sync");
      }
    }
  }

  /** Valkey 9.1 announces its version only on the first connection. */
  @ParameterizedTest
  @ValueSource(strings = {"", "localhost"})
  void aValkeyReplicaShouldLoadAFieldTtlAtItsFirstAttempt(String announced) {
    try (InProcessServer master =
            InProcessServer.start("--redis-version", "7.4", "--appendonly", "yes");
        RealRedis replica =
            LaterPeers.VALKEY_9.start(
                "--dual-channel-replication-enabled", "yes", "--replica-announce-ip", announced)) {
      master.client().text("HSET", "hash", "field", "value");
      master.client().text("HEXPIREAT", "hash", "9000000000", "FIELDS", "1", "field");
      // A base that exists is sent at once, before the connections are paired.
      master.client().text("BGREWRITEAOF");
      await()
          .until(() ->
              master.infoNumber("persistence", "aof_rewrites") > 0
                  && master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      replica.follow(master.port());

      await()
          .atMost(TIMEOUT)
          .until(() ->
              replica.infoField("replication", "master_link_status").equals("up")
                  || master.infoNumber("stats", "sync_full") > 1);
      assertThat(master.infoNumber("stats", "sync_full")).as(replica.log()).isEqualTo(1);
      assertThat(replica.log()).containsIgnoringCase("dual");
      assertThat(replica.client().text("HEXPIRETIME", "hash", "FIELDS", "1", "field"))
          .isEqualTo("[9000000000]");
    }
  }

  @Test
  void aChainedReplicaShouldAnnounceTheSelectedDatabase() {
    try (InProcessServer top = InProcessServer.start();
        InProcessServer master = InProcessServer.start()) {
      top.client().text("SELECT", "5");
      top.client().text("SET", "key", "1");
      master.follow(top.port());
      await()
          .atMost(TIMEOUT)
          .until(() -> master.infoField("replication", "master_link_status").equals("up"));
      top.client().text("SET", "key", "2");
      await().atMost(TIMEOUT).until(() -> master.offset() == top.offset());
      try (RespClient second = RespClient.connect(master.port())) {
        assertThat(requestRdb(second)[2]).isEqualTo("5");
        assertThat(text(dataset(second))).contains("key");
      }
    }
  }

  @Test
  void shouldUseOneConnectionWhenTheRdbChannelIsDisabled() {
    try (InProcessServer master = InProcessServer.start("--repl-rdb-channel", "no");
        RespClient first = RespClient.connect(master.port())) {
      handshake(first);
      assertThat(first.text("PSYNC", "?", "-1")).startsWith("FULLRESYNC ");
    }
  }

  @Test
  void anRdbOnlyClientShouldGetTheRdbAndBeDisconnected() {
    try (InProcessServer master = InProcessServer.start();
        RespClient dump = RespClient.connect(master.port());
        RespClient announced = RespClient.connect(master.port())) {
      master.client().text("SET", "key", "v");
      assertThat(dump.text("REPLCONF", "rdb-only", "1")).isEqualTo("OK");
      dump.send("SYNC");
      assertThat(text(dataset(dump))).startsWith("REDIS").contains("key");
      assertThat(announced.text("REPLCONF", "rdb-only", "1")).isEqualTo("OK");
      assertThat(announced.text("PSYNC", "?", "-1")).startsWith("FULLRESYNC ");
      assertThat(text(dataset(announced))).startsWith("REDIS").contains("key");
      await().atMost(TIMEOUT).until(() -> dump.isAtEnd() && announced.isAtEnd());
      assertThat(master.infoNumber("replication", "connected_slaves")).isZero();
      assertThat(resyncs(master)).contains("done").doesNotContain("under-way", "broken-off");
    }
  }

  @Test
  void aFunctionsOnlyRdbShouldContainNoKeys() {
    try (InProcessServer master = InProcessServer.start();
        RespClient dump = RespClient.connect(master.port())) {
      master.client().text("SET", "key", "v");
      String library = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";
      assertThat(master.client().text("FUNCTION", "LOAD", library)).isEqualTo("lib");
      assertThat(dump.text("REPLCONF", "rdb-only", "1")).isEqualTo("OK");
      assertThat(dump.wire("REPLCONF", "rdb-filter-only", "keys"))
          .isEqualTo("-ERR Unsupported rdb-filter-only option: keys\r\n");
      assertThat(dump.text("REPLCONF", "rdb-filter-only", "functions")).isEqualTo("OK");
      dump.send("SYNC");
      assertThat(text(dataset(dump)))
          .startsWith("REDIS")
          .contains("register_function")
          .doesNotContain("key");
      await().atMost(TIMEOUT).until(dump::isAtEnd);
    }
  }

  @Test
  void aDisconnectAfterTheRdbShouldCountAsACompletedSync() {
    try (InProcessServer master = InProcessServer.start()) {
      master.client().text("SET", "key", "v".repeat(100_000));
      for (int i = 0; i < 20; i++) {
        try (RespClient dump = RespClient.connect(master.port())) {
          dump.text("REPLCONF", "rdb-only", "1");
          dump.send("SYNC");
          dataset(dump);
        }
      }
      await().atMost(TIMEOUT).until(() -> !resyncs(master).contains("under-way"));
      assertThat(resyncs(master)).contains("done").doesNotContain("broken-off");
    }
  }

  @Test
  void aDisconnectDuringTheRdbShouldCountAsAnAbortedSync() {
    try (InProcessServer master = InProcessServer.start("--repl-transfer-max-rate", "2mb")) {
      // Write more than fits in a socket buffer.
      SplittableRandom random = new SplittableRandom(1);
      for (int i = 0; i < 100; i++) {
        StringBuilder value = new StringBuilder();
        random.ints(50_000, 'a', 'z').forEach(c -> value.append((char) c));
        master.client().text("SET", "key" + i, value.toString());
      }
      try (RespClient dump = RespClient.connect(master.port())) {
        dump.text("REPLCONF", "rdb-only", "1");
        dump.send("SYNC");
        assertThat(dump.nextLine()).startsWith("$");
      }
      await().atMost(TIMEOUT).until(() -> !resyncs(master).contains("under-way"));
      assertThat(resyncs(master)).contains("broken-off").doesNotContain("done");
    }
  }

  @Test
  void aReplicaOfValkeyShouldApplyTheBufferedStreamAfterTheRdb() {
    CountDownLatch hold = new CountDownLatch(1);
    String set = "*3\r\n$3\r\nSET\r\n$6\r\nduring\r\n$4\r\nsync\r\n";
    byte[] rdb = datasetInDatabase(4);
    try (ScriptedMaster master =
            ScriptedMaster.start(
                link -> {
                  assertThat(link.handshake()).isEqualTo("PSYNC ? -1");
                  link.send("+DUALCHANNELSYNC\r\n");
                  assertThat(link.handshake()).isEqualTo("PSYNC " + ID + " " + (OFFSET + 1));
                  // Send the SET without a SELECT before it. The replica must use the database that
                  // the RDB records as selected.
                  link.send("+CONTINUE " + ID + "\r\n" + set);
                  hold.countDown();
                  link.readUntilClosed();
                },
                link -> {
                  assertThat(link.handshake()).isEqualTo("SYNC");
                  link.send("\n$ENDOFF:" + OFFSET + " " + ID + " 4 78\r\n");
                  hold.await();
                  String mark = "m".repeat(40);
                  link.send("$EOF:" + mark + "\r\n");
                  link.send(rdb);
                  link.send(mark);
                  link.readUntilClosed();
                });
        InProcessServer replica = InProcessServer.start(directory)) {
      replica.follow(master.port());
      await().atMost(TIMEOUT).until(() -> replica.offset() == OFFSET + set.length());
      assertThat(replica.infoField("replication", "master_replid")).isEqualTo(ID);
      replica.client().text("SELECT", "4");
      assertThat(replica.client().text("GET", "base")).isEqualTo("0");
      assertThat(replica.client().text("GET", "during")).isEqualTo("sync");
      assertThat(master.received())
          .contains(
              "REPLCONF capa eof rdb-only 1 rdb-channel 1 listening-port " + replica.port(),
              "REPLCONF set-rdb-client-id 78");
      assertThat(master.syncRequests()).hasSize(3);
    }
  }

  @Test
  void shouldRestartTheSyncIfValkeyRejectsTheRdbClientId() {
    byte[] rdb = datasetInDatabase(0);
    try (ScriptedMaster master =
            ScriptedMaster.start(
                link -> {
                  link.handshake();
                  link.send("+DUALCHANNELSYNC\r\n");
                  link.command();
                  link.send("-ERR Unrecognized RDB client id 78\r\n");
                  link.readUntilClosed();
                },
                link -> {
                  link.handshake();
                  link.send("$ENDOFF:" + OFFSET + " " + ID + " 0 78\r\n");
                  link.readUntilClosed();
                },
                ScriptedMaster.fullSync(ID, OFFSET, rdb));
        InProcessServer replica = InProcessServer.start(directory)) {
      replica.follow(master.port());
      await().atMost(TIMEOUT).until(() -> replica.offset() == OFFSET);
      assertThat(replica.client().text("GET", "base")).isEqualTo("0");
    }
  }

  private static void handshake(RespClient first) {
    assertThat(first.text("REPLCONF", "listening-port", "7001")).isEqualTo("OK");
    assertThat(first.text("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "dual-channel"))
        .isEqualTo("OK");
    assertThat(first.text("REPLCONF", "version", "8.0.1")).isEqualTo("OK");
  }

  /**
   * Requests the RDB, and returns the fields of the master's $ENDOFF reply: the offset, replication
   * ID, database and client ID.
   */
  private static String[] requestRdb(RespClient second) {
    assertThat(
            second.text(
                "REPLCONF",
                "capa",
                "eof",
                "rdb-only",
                "1",
                "rdb-channel",
                "1",
                "listening-port",
                "7001",
                "version",
                "8.0.1"))
        .isEqualTo("OK");
    second.send("SYNC");
    String line = second.nextLine();
    assertThat(line).matches("\\$ENDOFF:\\d+ [0-9a-f]{40} \\d+ \\d+");
    return line.substring("$ENDOFF:".length()).split(" ");
  }

  private static byte[] dataset(RespClient from) {
    return from.readBytes(Integer.parseInt(from.nextLine().substring(1)));
  }

  private byte[] datasetInDatabase(int database) {
    try (InProcessServer source = InProcessServer.start();
        InProcessServer replica = InProcessServer.start();
        RespClient dump = RespClient.connect(replica.port())) {
      source.client().text("SELECT", Integer.toString(database));
      source.client().text("SET", "base", "0");
      replica.follow(source.port());
      await().atMost(TIMEOUT).until(() -> replica.offset() == source.offset());
      source.client().text("SET", "base", "0");
      await().atMost(TIMEOUT).until(() -> replica.offset() == source.offset());
      dump.text("REPLCONF", "rdb-only", "1");
      dump.send("SYNC");
      return dataset(dump);
    }
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private static String resyncs(Peer of) {
    return RespClient.render(of.client().call("MILLRACE", "RESYNCS"));
  }
}
