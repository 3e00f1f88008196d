package dev.millrace.engine.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.process.ServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a promoted standby against the Sentinels of Redis and Valkey. */
@Timeout(120)
@Tag("server")
@Tag("long")
class StandbyUnderStockSentinelsTest {
  @ParameterizedTest
  @CsvSource({"REDIS_8, +@all", "VALKEY_9, +@all", "REDIS_8, -client|setname"})
  void l5_theStandbyRefusesUntilTheSentinelMonitorsIt(LaterPeers stock, String rule) {
    try (InProcessServer master = InProcessServer.start();
        InProcessServer standby = InProcessServer.start("--replica-priority", "0")) {
      standby.client().text("ACL", "SETUSER", "default", rule);
      standby.follow(master.port());
      eventually(() -> standby.infoField("replication", "master_link_status").equals("up"));
      try (SentinelProcess sentinel =
          SentinelProcess.stock(stock, List.of("monitor main 127.0.0.1 " + master.port() + " 1"))) {
        sentinel.client().call("SENTINEL", "DEBUG", "info-period", 500, "publish-period", 200);
        eventually(() -> sentinel.lastLines().contains("+slave"));

        standby.client().text("REPLICAOF", "NO", "ONE");
        eventually(() -> standby.infoNumber("replication", "refused_demotions") > 1);
        assertThat(standby.client().text("SET", "on the same connection", 1)).isEqualTo("OK");

        sentinel.client().call("SENTINEL", "REMOVE", "main");
        sentinel.client().call("SENTINEL", "MONITOR", "main", "127.0.0.1", standby.port(), 1);
        eventually(() -> standby.infoNumber("replication", "promoted_by_hand") == 0);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"REDIS_8", "VALKEY_9"})
  void l5_aSentinelThatReturnsBeforeItsMasterDoesNotElectTheStandby(LaterPeers stock) {
    try (InProcessServer standby = InProcessServer.start("--replica-priority", "0")) {
      standby.client().text("REPLICAOF", "NO", "ONE");
      List<String> directives =
          List.of(
              "monitor main 127.0.0.1 " + ServerProcess.freePort() + " 1",
              "down-after-milliseconds main 1000",
              "known-replica main 127.0.0.1 " + standby.port());
      try (SentinelProcess sentinel = SentinelProcess.stock(stock, directives)) {
        eventually(() -> sentinel.lastLines().matches("(?s).*(no-good-|\\+selected-).*"));
        assertThat(sentinel.lastLines()).doesNotContain("+selected-");
      }
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).until(condition);
  }
}
