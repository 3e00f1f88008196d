package dev.millrace.engine.integration.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.integration.Segments;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests Millrace as a replica of stock Redis, of another Millrace, and within a chain. */
@Timeout(180)
@SuppressWarnings("NullAway") // a null reply would fail the test anyway
@Tag("server")
class ReplicaTest {
  private static final String[] DEBUG = {"--enable-debug-command", "yes"};

  @ParameterizedTest
  @ValueSource(strings = {"yes", "no"})
  void shouldSyncAndReplicateFromAStockMaster(String diskless) {
    try (RealRedis master =
            RealRedis.start(
                "--repl-diskless-sync", diskless,
                "--repl-diskless-sync-delay", "0",
                "--enable-debug-command", "yes");
        InProcessServer replica = InProcessServer.start()) {
      Traffic.set(master.port(), "before", 500, 700, 500 * 700);
      replica.client().text("SET", "own", "goes");
      replica.follow(master.port());
      RespClient client = master.client();
      Traffic.set(master.port(), "after", 300, 900, 300 * 900);
      client.text("SELECT", "5");
      client.text("SET", "elsewhere", "1", "EX", "1000");
      client.text("MULTI");
      client.text("INCRBY", "elsewhere", "41");
      client.text("SET", "large", "x".repeat(300_000));
      client.text("EXEC");
      Followers.awaitEqual(master, replica);
      assertThat(replica.client().text("GET", "own")).isEqualTo("(nil)");
      assertThat(client.call("WAIT", "1", "10000")).isEqualTo(1L);
      assertThat(replica.infoField("replication", "master_replid"))
          .isEqualTo(master.infoField("replication", "master_replid"));
    }
  }

  @Test
  void fastReplicatedCommandsShouldNotAppearInTheSlowLog() {
    try (RealRedis master = RealRedis.start(DEBUG);
        InProcessServer replica = InProcessServer.start()) {
      replica.client().text("CONFIG", "SET", "slowlog-log-slower-than", 20_000_000);
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      master.client().text("SET", "k", "v");
      Followers.awaitEqual(master, replica);

      assertThat(replica.client().call("SLOWLOG", "LEN")).isEqualTo(0L);
    }
  }

  @Test
  void shouldAuthenticateToItsMasterWithABinaryPassword() {
    byte[] password = {'a', 0, 'b', (byte) 0xff};
    try (LiveServer replica = LiveServer.start();
        InProcessServer master = InProcessServer.start()) {
      master.client().call("CONFIG", "SET", "requirepass", password);
      replica.client().text("CONFIG", "SET", "masterauth", "a");
      replica.follow(master.port());
      await().until(() -> replica.log().contains("Unable to AUTH to MASTER: -WRONGPASS"));

      replica.client().call("CONFIG", "SET", "masterauth", password);
      await().until(() -> replica.infoField("replication", "master_link_status").equals("up"));
    }
  }

  @Test
  void shouldServeClientsAsAReadOnlyReplica() {
    try (RealRedis master = RealRedis.start(DEBUG);
        InProcessServer replica = InProcessServer.start()) {
      master.client().text("SET", "k", "v");
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      master.client().text("SET", "brief", "v", "PX", "300");
      RespClient client = replica.client();
      assertThat(client.text("GET", "k")).isEqualTo("v");
      assertThat(client.call("SET", "k", "w"))
          .isEqualTo(new RespError("READONLY You can't write against a read only replica."));
      assertThat(client.text("REPLICAOF", "127.0.0.1", Integer.toString(master.port())))
          .isEqualTo("OK Already connected to specified master");
      List<?> role = (List<?>) client.call("ROLE");
      assertThat(role).hasSize(5);
      assertThat(RespClient.render(role.get(0))).contains("slave");
      assertThat(role.get(2)).isEqualTo((long) master.port());
      assertThat(RespClient.render(role.get(3))).contains("connected");
      // The key is hidden from clients once it expires, and deleted when the master sends DEL.
      await()
          .atMost(Duration.ofSeconds(10))
          .until(() -> client.text("GET", "brief").equals("(nil)"));
      await()
          .atMost(Duration.ofSeconds(10))
          .until(() -> master.client().text("DBSIZE").equals("1"));
      Followers.awaitEqual(master, replica);
      client.text("CONFIG", "SET", "replica-serve-stale-data", "no");
      master.kill();
      await()
          .atMost(Duration.ofSeconds(10))
          .until(() ->
              client.call("GET", "k") instanceof RespError error
                  && error.text().startsWith("MASTERDOWN"));
      assertThat(replica.infoField("replication", "master_link_status")).isEqualTo("down");
    }
  }

  @Test
  @Tag("long")
  void aWritableReplicaShouldExpireOnlyLocallyWrittenKeys() {
    try (RealRedis master = RealRedis.start(DEBUG);
        InProcessServer replica = InProcessServer.start("--replica-read-only", "no")) {
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      master.client().text("DEBUG", "SET-ACTIVE-EXPIRE", "0");
      master.client().text("SET", "masters", "v", "PX", "50");
      Followers.awaitOffset(master, replica);
      RespClient client = replica.client();
      client.text("SET", "own", "v", "PX", "50");
      assertThat(replica.infoNumber("stats", "slave_expires_tracked_keys")).isEqualTo(1);
      await()
          .atMost(Duration.ofSeconds(10))
          .until(() -> replica.infoNumber("stats", "expired_keys") == 1);
      assertThat(client.text("EXISTS", "masters")).isEqualTo("0");
      assertThat(client.text("DBSIZE")).isEqualTo("1");
      assertThat(replica.infoNumber("stats", "slave_expires_tracked_keys")).isZero();
      master.client().text("DEBUG", "SET-ACTIVE-EXPIRE", "1");
      Followers.awaitEqual(master, replica);
    }
  }

  @Test
  void shouldReportReplicatedCommandsThatFail() {
    try (RealRedis master = RealRedis.start(DEBUG);
        LiveServer replica = LiveServer.start()) {
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      RespClient client = master.client();
      // A replica with a write of its own takes no full sync, which would skip the later failures.
      replica.client().text("CONFIG", "SET", "replica-read-only", "no");
      replica.client().text("SET", "own", "v");
      replica.client().text("CONFIG", "SET", "replica-read-only", "yes");
      client.text("SET", "text", "abc");
      client.text("DEBUG", "REPLICATE", "LPUSH", "text", "a");
      client.text("DEBUG", "REPLICATE", "CLIENT", "KILL");
      client.text("DEBUG", "REPLICATE", "INCR", "text");
      assertThat(client.call("WAIT", "1", "10000")).isEqualTo(1L);
      assertThat(replica.infoNumber("stats", "unexpected_error_replies")).isEqualTo(3);
      assertThat(replica.infoNumber("stats", "total_net_repl_input_bytes")).isGreaterThan(200);
      String prefix = "== CRITICAL == This replica is sending an error to its master: ";
      assertThat(replica.log())
          .contains(
              prefix
                  + "'-WRONGTYPE Operation against a key holding the wrong kind of value' after"
                  + " processing the command 'lpush'",
              prefix
                  + "'wrong number of arguments for 'client|kill' command' after processing the"
                  + " command 'client|kill'",
              prefix
                  + "'value is not an integer or out of range' after processing the command"
                  + " 'incr'");

      replica.client().text("CONFIG", "SET", "propagation-error-behavior", "panic");
      client.text("DEBUG", "REPLICATE", "INCR", "text");
      await().atMost(Duration.ofSeconds(10)).until(() -> !replica.isAlive());
    }
  }

  /**
   * A newer master may send a command that the replica does not know. Skipping the command would
   * lose a write, so the replica must stop there.
   */
  @ParameterizedTest
  @ValueSource(strings = {"0", "60"})
  @Tag("long")
  void shouldStopReplicatingAtAnUnknownCommand(String delay, @TempDir Path directory) {
    String ignored =
        "*6\r\n$7\r\nCLUSTER\r\n$7\r\nSETSLOT\r\n$1\r\n1\r\n$4\r\nNODE\r\n$1\r\nx\r\n$1\r\ny\r\n";
    String known = ignored + "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
    String stream = known + "*2\r\n$7\r\nFROMNOW\r\n$1\r\nn\r\n*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n";
    ScriptedMaster.Script partialResync =
        link -> {
          link.handshake();
          link.send("+CONTINUE\r\n" + stream.substring(known.length()));
          link.readUntilClosed();
        };
    try (InProcessServer replica =
        InProcessServer.start(directory, "--appendonly", "yes", "--repl-apply-delay", delay)) {
      byte[] emptyRdb = datasetOf(replica);
      try (ScriptedMaster master =
          ScriptedMaster.start(
              link -> {
                link.handshake();
                link.send("+FULLRESYNC " + "a".repeat(40) + " 1000\r\n");
                link.sendDataset(emptyRdb);
                link.send(stream);
                link.readUntilClosed();
              },
              partialResync,
              partialResync)) {
        replica.follow(master.port());
        await().atMost(Followers.TIMEOUT).until(() -> master.syncRequests().size() >= 3);
        assertThat(master.syncRequests().get(2)).endsWith(" " + (1000 + known.length() + 1));
        assertThat(replica.info("replication"))
            .containsEntry(
                "master_link_down_reason",
                "the master sent the command 'FROMNOW', which this server does not support");
        if (delay.equals("0")) {
          assertThat(replica.client().text("GET", "n")).isEqualTo("1");
        }
        assertThat(replica.infoNumber("stats", "unexpected_error_replies")).isZero();
      }
    }
  }

  private static byte[] datasetOf(Peer server) {
    try (RawReplica reader = RawReplica.psync(server.port())) {
      return reader.rdb();
    }
  }

  @Test
  @Tag("long")
  void shouldReceiveAHugeCommandInLinearTime() {
    try (RealRedis master = RealRedis.start(DEBUG);
        InProcessServer replica = InProcessServer.start()) {
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      RespClient client = master.client();
      client.text("EVAL", "redis.call('SET', 'long', string.rep('x', 100000000))", "0");
      assertThat(client.call("WAIT", "1", "20000")).isEqualTo(1L);
      assertThat(replica.client().text("STRLEN", "long")).isEqualTo("100000000");
    }
  }

  @Test
  void monitorShouldShowReplicatedCommands() {
    try (RealRedis master = RealRedis.start(DEBUG);
        InProcessServer replica = InProcessServer.start();
        RespClient monitor = RespClient.connect(replica.port())) {
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      assertThat(monitor.text("MONITOR")).isEqualTo("OK");
      master.client().text("SET", "shown", "here");
      String from = "127.0.0.1:" + master.port();
      String line = RespClient.render(monitor.read());
      while (!line.contains("shown")) {
        line = RespClient.render(monitor.read());
      }
      assertThat(line).contains(" [0 " + from + "] \"SET\" \"shown\" \"here\"");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldPartiallyResyncAfterAReplicaRestart(boolean clean) {
    try (RealRedis master = RealRedis.start(DEBUG);
        LiveServer replica =
            LiveServer.start(
                "--replicaof", "127.0.0.1 " + master.port(), "--aof-segment-size", "64kb")) {
      Traffic.set(master.port(), "before", 500, 700, 500 * 700);
      master.client().text("SELECT", "3");
      master.client().text("SET", "three", "3");
      Followers.awaitEqual(master, replica);
      await()
          .until(() ->
              replica.infoNumber("replication", "log_durable_offset") >= replica.offset() - 100);
      long fullSyncs = master.infoNumber("stats", "sync_full");
      if (clean) {
        replica.stop();
      } else {
        replica.kill();
      }
      // This write goes to database 3, but the master sends no new SELECT for it. The replica must
      // therefore remember the selected database across its restart.
      master.client().text("SET", "while", "away");
      replica.restart();
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).as(replica.log()).isEqualTo(fullSyncs);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("long")
  void restartsWhileTheMasterIsUnreachableShouldNotPreventAPartialResync(boolean clean) {
    try (RealRedis master = RealRedis.start(DEBUG);
        LiveServer replica = LiveServer.start("--replicaof", "127.0.0.1 " + master.port())) {
      master.client().text("SET", "before", "1");
      Followers.awaitEqual(master, replica);
      long fullSyncs = master.infoNumber("stats", "sync_full");
      replica.kill();
      master.client().text("SET", "while", "away");
      for (int start = 0; start < 2; start++) {
        replica.restart("--replicaof", "127.0.0.1 " + ServerProcess.freePort());
        if (clean) {
          replica.stop();
        } else {
          replica.kill();
        }
      }
      replica.restart();
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).as(replica.log()).isEqualTo(fullSyncs);
    }
  }

  @Test
  void aPromotedReplicaShouldAcceptPartialResyncs() {
    try (RealRedis first = RealRedis.start(DEBUG);
        InProcessServer second = InProcessServer.start();
        RealRedis third = RealRedis.start(DEBUG)) {
      Traffic.set(first.port(), "before", 100, 700, 100 * 700);
      second.follow(first.port());
      third.follow(first.port());
      Followers.awaitEqual(first, second);
      Followers.awaitEqual(first, third);

      second.client().text("REPLICAOF", "NO", "ONE");
      second.client().text("SET", "promoted", "yes");
      third.follow(second.port());
      first.follow(second.port());
      second.client().text("LPUSH", "list", "a", "b");
      Followers.awaitEqual(second, first);
      Followers.awaitEqual(second, third);
      assertThat(second.infoNumber("stats", "sync_full")).isZero();
      assertThat(second.infoNumber("stats", "sync_partial_ok")).isEqualTo(2);

      // Fail back to the first server. The second server has no writes that the first lacks, so a
      // partial resync suffices.
      first.client().text("REPLICAOF", "NO", "ONE");
      first.client().text("SET", "back", "again");
      long fullSyncs = first.infoNumber("stats", "sync_full");
      second.follow(first.port());
      Followers.awaitEqual(first, second);
      assertThat(first.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
    }
  }

  @Test
  void psyncShouldUseTheLatestReplicationIdEvenWithoutNewWrites() {
    try (InProcessServer first = InProcessServer.start();
        InProcessServer second = InProcessServer.start();
        InProcessServer third = InProcessServer.start()) {
      first.client().text("SET", "k", "v");
      second.follow(first.port());
      third.follow(first.port());
      Followers.awaitEqual(first, second);
      Followers.awaitEqual(first, third);
      // Two promotions in a row, with no writes in between.
      second.client().text("REPLICAOF", "NO", "ONE");
      first.follow(second.port());
      third.follow(second.port());
      Followers.awaitEqual(second, first);
      Followers.awaitEqual(second, third);
      third.client().text("REPLICAOF", "NO", "ONE");
      first.follow(third.port());
      Followers.awaitEqual(third, first);
      assertThat(third.infoNumber("stats", "sync_full")).isZero();
      assertThat(third.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    }
  }

  @Test
  void l1_chainedServersShouldHaveIdenticalAofBytes() throws IOException {
    try (InProcessServer first = InProcessServer.start("--aof-segment-size", "64kb");
        InProcessServer second = InProcessServer.start("--aof-segment-size", "128kb");
        RealRedis third = RealRedis.start(DEBUG);
        InProcessServer fourth = InProcessServer.start("--aof-segment-size", "64kb")) {
      second.follow(first.port());
      Followers.awaitEqual(first, second);
      third.follow(second.port());
      Followers.awaitEqual(first, third);
      fourth.follow(third.port());
      Followers.awaitEqual(first, fourth);
      for (int database = 0; database < 3; database++) {
        first.client().text("SELECT", Integer.toString(database));
        first.client().text("MULTI");
        first.client().text("SET", "k", "v");
        first.client().text("SADD", "s", "a", "b", "c", "d");
        first.client().text("EXEC");
        first.client().text("SPOP", "s");
        Traffic.set(first.port(), "key", 200, 900, 300 * 900);
      }
      Followers.awaitEqual(first, second);
      Followers.awaitEqual(first, third);
      Followers.awaitEqual(first, fourth);
      long end = first.offset();
      for (Peer server : List.of(first, second, fourth)) {
        await().until(() -> server.infoNumber("replication", "log_written_offset") >= end);
      }
      byte[] expected = logFrom(first.logDirectory(), 0);
      for (InProcessServer server : List.of(second, fourth)) {
        long start = Segments.start(Segments.of(server.logDirectory()).getFirst());
        byte[] held = logFrom(server.logDirectory(), start);
        int common = (int) (Math.min(start + held.length, expected.length) - start);
        assertThat(common).isGreaterThan(500_000);
        assertThat(Arrays.equals(held, 0, common, expected, (int) start, (int) start + common))
            .isTrue();
      }
    }
  }

  @Test
  void shouldPartiallyResyncAfterADisconnectInsideATransaction() {
    try (InProcessServer master = InProcessServer.start("--repl-backlog-size", "16kb");
        InProcessServer replica = InProcessServer.start()) {
      replica.follow(master.port());
      Followers.awaitEqual(master, replica);
      long fullSyncs = master.infoNumber("stats", "sync_full");
      for (int cut = 0; cut < 10; cut++) {
        master.client().text("MULTI");
        for (int i = 0; i < 200; i++) {
          master.client().text("SET", "k" + i, "v".repeat(1000 + cut));
        }
        master.client().text("EXEC");
        Followers.killLinks(master);
      }
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
    }
  }

  private static byte[] logFrom(Path log, long start) throws IOException {
    assertThat(Segments.start(Segments.of(log).getFirst())).isEqualTo(start);
    return Segments.bytes(log);
  }
}
