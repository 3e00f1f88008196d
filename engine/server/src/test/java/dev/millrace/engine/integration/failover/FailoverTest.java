package dev.millrace.engine.integration.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.Traffic;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests FAILOVER between Millrace and a stock redis-server, in both directions. */
@Timeout(120)
@Tag("server")
class FailoverTest {
  private static final String[] DEBUG = {"--enable-debug-command", "yes"};

  @Test
  void shouldFailOverToRedisAndBackWithoutFullSyncs() {
    try (InProcessServer ours = InProcessServer.start();
        RealRedis stock = RealRedis.start(DEBUG)) {
      Traffic.set(ours.port(), "before", 100, 700, 100 * 700);
      stock.follow(ours.port());
      awaitEqual(ours, stock);

      assertThat(ours.client().text("FAILOVER", "TO", "127.0.0.1", port(stock))).isEqualTo("OK");
      awaitEqual(stock, ours);
      assertThat(stock.client().text("SET", "there", "1")).isEqualTo("OK");
      awaitEqual(stock, ours);
      assertThat(ours.infoField("replication", "master_failover_state")).isEqualTo("no-failover");
      assertThat(stock.infoNumber("stats", "sync_full")).isZero();
      assertThat(stock.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);

      long fullSyncs = ours.infoNumber("stats", "sync_full");
      assertThat(stock.client().text("FAILOVER")).isEqualTo("OK");
      awaitEqual(ours, stock);
      assertThat(ours.client().text("SET", "back", "1")).isEqualTo("OK");
      awaitEqual(ours, stock);
      assertThat(ours.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
    }
  }

  @Test
  void shouldFailOverAndBackBetweenIdleServers() {
    try (InProcessServer first = InProcessServer.start();
        InProcessServer second = InProcessServer.start()) {
      first.client().text("SET", "k", "v");
      second.follow(first.port());
      awaitEqual(first, second);
      assertThat(first.client().text("FAILOVER")).isEqualTo("OK");
      awaitEqual(second, first);
      long fullSyncs = first.infoNumber("stats", "sync_full");
      assertThat(second.client().text("FAILOVER", "TIMEOUT", "60000")).isEqualTo("OK");
      awaitEqual(first, second);
      assertThat(first.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
      assertThat(second.infoNumber("stats", "sync_full")).isZero();
    }
  }

  @Test
  void failoverShouldWorkWithServeStaleDataOff() {
    try (InProcessServer first = InProcessServer.start();
        InProcessServer second = InProcessServer.start();
        RealRedis stock = RealRedis.start(DEBUG)) {
      second.client().text("CONFIG", "SET", "replica-serve-stale-data", "no");
      stock.client().text("CONFIG", "SET", "replica-serve-stale-data", "no");
      second.follow(first.port());
      awaitEqual(first, second);
      assertThat(first.client().text("FAILOVER")).isEqualTo("OK");
      awaitEqual(second, first);
      first.client().text("REPLICAOF", "NO", "ONE");
      stock.follow(second.port());
      awaitEqual(second, stock);
      assertThat(second.client().text("FAILOVER", "TO", "127.0.0.1", port(stock))).isEqualTo("OK");
      awaitEqual(stock, second);
      assertThat(stock.client().text("SET", "there", "1")).isEqualTo("OK");
    }
  }

  @Test
  void abortingAFailoverShouldResumePausedWrites() throws Exception {
    try (InProcessServer ours = InProcessServer.start();
        RealRedis stock = RealRedis.start(DEBUG)) {
      stock.follow(ours.port());
      awaitEqual(ours, stock);
      Signals.freeze(stock.processId());
      RespClient client = ours.client();
      client.text("SET", "ahead", "1");
      assertThat(client.text("FAILOVER", "TO", "127.0.0.1", port(stock))).isEqualTo("OK");
      assertThat(ours.infoField("replication", "master_failover_state"))
          .isEqualTo("waiting-for-sync");
      assertThat(client.call("FAILOVER"))
          .isEqualTo(new RespError("ERR FAILOVER already in progress."));
      assertThat(client.call("REPLICAOF", "NO", "ONE"))
          .isEqualTo(new RespError("ERR REPLICAOF not allowed while failing over."));
      try (RespClient writer = RespClient.connect(ours.port())) {
        Thread write = Thread.ofVirtual().start(() -> writer.text("SET", "held", "1"));
        await().during(Duration.ofMillis(300)).until(write::isAlive);
        // CLIENT UNPAUSE must not release writes that the failover has paused.
        assertThat(client.text("CLIENT", "UNPAUSE")).isEqualTo("OK");
        assertThat(client.text("GET", "held")).isEqualTo("(nil)");
        assertThat(client.text("FAILOVER", "ABORT")).isEqualTo("OK");
        write.join();
      }
      assertThat(client.text("GET", "held")).isEqualTo("1");
      assertThat(client.call("FAILOVER", "ABORT"))
          .isEqualTo(new RespError("ERR No failover in progress."));
      assertThat(client.text("FAILOVER", "TIMEOUT", "300")).isEqualTo("OK");
      await()
          .atMost(Duration.ofSeconds(10))
          .until(
              () -> "no-failover".equals(ours.infoField("replication", "master_failover_state")));
      assertThat(ours.infoField("replication", "role")).isEqualTo("master");
      Signals.thaw(stock.processId());
      awaitEqual(ours, stock);
    }
  }

  @Test
  void shouldRevertToMasterIfTheFailoverTargetRejectsPsync() throws Exception {
    try (InProcessServer ours = InProcessServer.start();
        RealRedis stock = RealRedis.start(DEBUG)) {
      stock.follow(ours.port());
      awaitEqual(ours, stock);
      String id = ours.infoField("replication", "master_replid");
      // Make the target reject PSYNC.
      stock.client().text("ACL", "SETUSER", "default", "-psync");
      assertThat(ours.client().text("FAILOVER", "TO", "127.0.0.1", port(stock))).isEqualTo("OK");
      await()
          .atMost(Duration.ofSeconds(20))
          .until(() -> "OK".equals(ours.client().call("SET", "k", "v")));
      assertThat(ours.infoField("replication", "role")).isEqualTo("master");
      // The server was briefly a replica during the failed failover. It got a new replication ID
      // when it became a master again.
      assertThat(ours.infoField("replication", "master_replid")).isNotEqualTo(id);
      awaitEqual(ours, stock);
    }
  }

  private static String port(Peer peer) {
    return Integer.toString(peer.port());
  }

  private static void awaitEqual(Peer master, Peer replica) {
    Followers.awaitEqual(master, replica);
    Followers.awaitAttached(master, 1);
  }
}
