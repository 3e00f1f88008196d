package dev.millrace.engine.sentinel;

import static dev.millrace.engine.integration.Followers.awaitOffset;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.SlowLink;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The deployment of docs/reference/relay.md: only the relay is Millrace. */
@Timeout(240)
@Tag("server")
@Tag("long")
class RelayTest {
  private static final String[] STOCK =
      "--enable-debug-command yes --repl-diskless-sync-delay 0 --repl-backlog-size 1mb"
          .split(" ", -1);

  private record Reconnected(int port, RespClient client) implements Peer, AutoCloseable {
    @Override
    public void close() {
      client.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aDistantReplicaShouldResumeAcrossAFailoverThatNeverPromotesTheRelay(LaterPeers stock) {
    try (RealRedis master = stock.start(STOCK);
        RealRedis standby = stock.start(STOCK);
        RealRedis distant = stock.start(STOCK);
        InProcessServer relay =
            InProcessServer.start("--replica-priority", "0", "--repl-backlog-size", "1mb");
        SlowLink link = SlowLink.to(relay.port(), 1L << 30)) {
      follow(master, standby);
      follow(master, relay);
      distant.follow(link.port());
      write(master, "before");
      awaitOffset(master, distant);
      link.failAfter(0);
      write(master, "during");

      try (SentinelProcess sentinel = sentinelOf(master)) {
        eventually(() -> ask(sentinel, "REPLICAS").split("slave-priority", -1).length == 3);
        awaitOffset(master, standby);
        awaitOffset(master, relay);
        master.kill();
        eventually(() -> sentinel.lastLines().contains("+switch-master"));
        // Sentinel has closed the clients' connections to the servers that it reconfigured.
        try (Reconnected promoted = new Reconnected(standby.port(), standby.connect());
            Reconnected moved = new Reconnected(relay.port(), relay.connect())) {
          awaitOffset(promoted, moved);
          write(promoted, "after");
          link.heal();
          awaitOffset(promoted, distant);

          assertThat(distant.digest()).isEqualTo(promoted.digest());
          assertThat(moved.infoNumber("stats", "sync_full")).isEqualTo(1);
          assertThat(moved.infoNumber("replication", "repl_bytes_from_log")).isGreaterThan(4 << 20);

          standby.kill();
          eventually(() -> sentinel.lastLines().contains("-failover-abort-no-good-slave"));
          assertThat(moved.infoField("replication", "role")).isEqualTo("slave");
        }
        link.closeConnections();
        eventually(() -> distant.log().contains("NOMASTERLINK"));
      }
    }
  }

  @Test
  void l5_aRelayShouldPassOnNothingAfterAnUnsupportedCommand() {
    try (RealRedis master = LaterPeers.REDIS_8.start(STOCK);
        RealRedis distant = LaterPeers.REDIS_8.start(STOCK);
        InProcessServer relay = InProcessServer.start()) {
      follow(master, relay);
      follow(relay, distant);
      master.client().text("ARSET", "array", 0, "a");
      master.client().text("SET", "later", 1);
      eventually(() -> relay.info("replication").containsKey("repl_stuck"));

      assertThat(relay.infoField("replication", "repl_stuck_reason")).contains("ARSET");
      assertThat(distant.offset()).isLessThan(master.offset());
      assertThat(distant.client().text("DBSIZE")).isEqualTo("0");
    }
  }

  @Test
  void l5_aRelayThatSkipsShouldServeTheWholeStreamButNoFullSync() {
    try (RealRedis master = LaterPeers.REDIS_8.start(STOCK);
        RealRedis distant = LaterPeers.REDIS_8.start(STOCK);
        InProcessServer relay = InProcessServer.start("--skip-unsupported-types", "yes")) {
      master.client().text("ARSET", "array", 0, "a");
      follow(master, relay);
      distant.follow(relay.port());
      eventually(() -> distant.log().contains("skip-unsupported-types has left out data"));

      follow(master, distant);
      follow(relay, distant);
      master.client().text("ARSET", "array", 1, "b");
      awaitOffset(master, distant);

      assertThat(distant.digest()).isEqualTo(master.digest());
      assertThat(relay.infoNumber("stats", "sync_full")).isZero();
    }
  }

  @Test
  void aRelayShouldNotPassOnItsMastersRdbVersion() {
    try (RealRedis master =
            LaterPeers.REDIS_8.start(
                "--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "3600");
        RealRedis older = RealRedis.start();
        InProcessServer relay = InProcessServer.start()) {
      master.client().text("SET", "k", "v");
      follow(master, relay);
      follow(relay, older);

      assertThat(older.client().text("GET", "k")).isEqualTo("v");
    }
  }

  private static SentinelProcess sentinelOf(Peer master) {
    return SentinelProcess.stock(
        List.of(
            "monitor main 127.0.0.1 " + master.port() + " 1",
            "down-after-milliseconds main 3000",
            "failover-timeout main 10000"));
  }

  private static String ask(SentinelProcess sentinel, String subcommand) {
    return RespClient.render(sentinel.client().call("SENTINEL", subcommand, "main"));
  }

  private static void follow(Peer master, Peer replica) {
    replica.follow(master.port());
    awaitOffset(master, replica);
  }

  /** Writes four times as much as a backlog holds. */
  private static void write(Peer master, String prefix) {
    for (int i = 0; i < 64; i++) {
      master.client().text("SET", prefix + i, "x".repeat(64 << 10));
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).until(condition);
  }
}
