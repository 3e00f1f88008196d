package dev.millrace.engine.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a link that stays open but delivers nothing. Both ends must detect it through {@code
 * repl-timeout}, release the connection's resources and recover with a partial resync.
 */
@Timeout(180)
@Tag("server")
class SilentLinkTest {
  private static final long FAST = 1L << 32;
  private static final int TIMEOUT_SECONDS = 4;

  /**
   * The extra time that the tests wait for a timeout, in case the machine is busy. They add one
   * more second, because even an idle server may notice a timeout that late.
   */
  private static final int GRACE_SECONDS = 3;

  private static final String[] TIMEOUT = {
    "--repl-timeout",
    Integer.toString(TIMEOUT_SECONDS),
    "--repl-ping-replica-period",
    "1",
    "--repl-backlog-size",
    "16kb"
  };

  @Test
  @Tag("long")
  void aMasterShouldTimeOutASilentReplica() throws Exception {
    try (LiveServer master = LiveServer.start(TIMEOUT);
        SlowLink link = SlowLink.to(master.port(), FAST);
        RealRedis replica = Followers.stock(link.port(), "--repl-timeout", "4")) {
      Traffic.set(master.port(), "key", 200, 1000, 300_000);
      Followers.awaitEqual(master, replica);
      long descriptors = descriptors(master);

      link.blackhole();

      awaitWithin(() -> master.infoNumber("replication", "connected_slaves") == 0);
      awaitWithin(() -> "down".equals(replica.infoField("replication", "master_link_status")));
      await().atMost(Duration.ofSeconds(5)).until(() -> descriptors(master) < descriptors);
      Traffic.set(master.port(), "missed", 200, 1000, 300_000);
      link.heal();
      Followers.awaitEqual(master, replica);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      // Check that no file descriptor has leaked. Retry, because the master briefly opens a file to
      // save the replica's offset.
      await().until(() -> descriptors(master) <= descriptors);
    }
  }

  @Test
  void aReplicaShouldLogAHandshakeTimeout() {
    try (ScriptedMaster master = ScriptedMaster.start(ScriptedMaster.Link::readUntilClosed);
        LiveServer replica =
            LiveServer.start("--repl-timeout", "1", "--replicaof", "127.0.0.1 " + master.port())) {
      await()
          .atMost(Followers.TIMEOUT)
          .until(() -> replica.log().contains("Timeout connecting to the MASTER..."));
    }
  }

  @Test
  @Tag("long")
  void aReplicaShouldTimeOutASilentMaster() throws Exception {
    try (RealRedis master =
            RealRedis.start("--enable-debug-command", "yes", "--repl-timeout", "4");
        SlowLink link = SlowLink.to(master.port(), FAST);
        LiveServer replica = LiveServer.start(TIMEOUT)) {
      replica.follow(link.port());
      await()
          .atMost(Followers.TIMEOUT)
          .until(() -> "up".equals(replica.infoField("replication", "master_link_status")));
      // The replica opens a second connection to the master, to measure how old its data is. Wait
      // for that connection before counting file descriptors.
      await()
          .atMost(Followers.TIMEOUT)
          .until(() -> replica.infoNumber("replication", "master_data_age_ms") >= 0);
      long descriptors = descriptors(replica);

      link.blackhole();

      awaitWithin(() -> "down".equals(replica.infoField("replication", "master_link_status")));
      Traffic.set(master.port(), "missed", 20, 1000, 20_000);
      link.heal();
      await()
          .atMost(Followers.TIMEOUT)
          .untilAsserted(() ->
              assertThat(replica.info("replication"))
                  .containsEntry("master_link_status", "up")
                  .containsEntry("slave_repl_offset", Long.toString(master.offset())));
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(replica.log())
          .contains("MASTER timeout: no data nor PING received...")
          .contains("Successful partial resynchronization with master.");
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
      // Check that no file descriptor has leaked. Retry, because the replica briefly opens a file
      // to save the age of its data.
      await().until(() -> descriptors(replica) <= descriptors);
    }
  }

  @Test
  @Tag("long")
  void keepalivesShouldPreventATimeoutWhileAReplicaLoads(@TempDir Path directory) throws Exception {
    try (InProcessServer master = InProcessServer.start(directory, "--repl-timeout", "1");
        RespClient replica = RespClient.connect(master.port())) {
      master.client().text("SET", "key", "v");
      assertThat(replica.text("PSYNC", "?", "-1")).startsWith("FULLRESYNC");
      replica.readBytes(Integer.parseInt(replica.nextLine().substring(1)));
      sendNewlineKeepalives(replica);
      assertThat(master.client().text("INFO", "replication")).contains("connected_slaves:1");
      awaitWithin(() -> master.client().text("INFO", "replication").contains("connected_slaves:0"));
    }
  }

  @Test
  @Tag("long")
  void keepalivesShouldPreventATimeoutDuringAStalledRdbTransfer(@TempDir Path directory)
      throws Exception {
    try (InProcessServer master = InProcessServer.start(directory, "--rdbcompression", "no");
        RespClient replica = RespClient.connect(master.port(), 4096)) {
      for (int i = 0; i < 16; i++) {
        master.client().text("SET", "key" + i, "v".repeat(1 << 20));
      }
      replica.send("PSYNC", "?", "-1");
      awaitWithin(() -> master.client().text("INFO", "replication").contains("state=send_bulk"));
      master.client().text("CONFIG", "SET", "repl-timeout", "1");
      sendNewlineKeepalives(replica);
      assertThat(master.client().text("INFO", "replication"))
          .contains("state=send_bulk,offset=0,lag=0");
      awaitWithin(() -> master.client().text("INFO", "replication").contains("connected_slaves:0"));
    }
  }

  @Test
  @Tag("long")
  void mainChannelKeepalivesShouldPreventATimeoutOfTheRdbChannel(@TempDir Path directory)
      throws Exception {
    try (InProcessServer master = InProcessServer.start(directory, "--rdbcompression", "no");
        RespClient first = RespClient.connect(master.port());
        RespClient second = RespClient.connect(master.port(), 4096)) {
      for (int i = 0; i < 16; i++) {
        master.client().text("SET", "key" + i, "v".repeat(1 << 20));
      }
      first.text("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "rdb-channel-repl");
      String id = first.text("PSYNC", "?", "-1").split(" ")[1];
      second.text("REPLCONF", "rdb-channel", "1", "main-ch-client-id", id);
      assertThat(second.text("PSYNC", "?", "-1")).startsWith("FULLRESYNC");
      assertThat(second.nextLine()).startsWith("$");
      master.client().text("CONFIG", "SET", "repl-timeout", "1");
      sendNewlineKeepalives(first);
      assertThat(master.client().text("INFO", "replication")).contains("connected_slaves:1");
      awaitWithin(() -> master.client().text("INFO", "replication").contains("connected_slaves:0"));
    }
  }

  private static void sendNewlineKeepalives(RespClient replica) throws InterruptedException {
    for (int i = 0; i < 12; i++) {
      replica.sendRaw(new byte[] {'\n'});
      TimeUnit.MILLISECONDS.sleep(250);
    }
  }

  @Test
  @Tag("long")
  void changingReplTimeoutShouldAffectAHandshakeInProgress(@TempDir Path directory) {
    try (ScriptedMaster master = ScriptedMaster.start(ScriptedMaster.Link::readUntilClosed);
        InProcessServer replica = InProcessServer.start(directory)) {
      replica.client().text("REPLICAOF", "127.0.0.1", master.port());
      await().atMost(Followers.TIMEOUT).until(() -> master.received().contains("PING"));
      master.then(ScriptedMaster.Link::readUntilClosed);
      replica.client().text("CONFIG", "SET", "repl-timeout", "1");
      // Each handshake starts with PING, so a second PING shows that the replica has timed out and
      // reconnected. If the replica ignored the new timeout, it would wait 60 seconds.
      awaitWithin(() -> master.received().stream().filter("PING"::equals).count() == 2);
    }
  }

  private interface Condition {
    boolean holds();
  }

  private static void awaitWithin(Condition condition) {
    await()
        .atMost(Duration.ofSeconds(TIMEOUT_SECONDS + 1 + GRACE_SECONDS))
        .pollInterval(Duration.ofMillis(50))
        .until(condition::holds);
  }

  private static long descriptors(LiveServer server) throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/" + server.processId() + "/fd"))) {
      return open.count();
    }
  }
}
