package dev.millrace.engine.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a minimal failover with real processes: one Sentinel, one master and one replica. */
@Timeout(180)
@Tag("server")
class LiveFailoverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldPromoteTheReplicaWhenTheMasterIsKilled() {
    try (LiveServer master = LiveServer.start();
        LiveServer replica = LiveServer.start("--replicaof", "127.0.0.1 " + master.port())) {
      master.client().text("SET", "k", "v");
      await().atMost(TIMEOUT).until(() -> replica.client().text("EXISTS", "k").equals("1"));
      List<String> directives =
          List.of(
              "monitor main 127.0.0.1 " + master.port() + " 1",
              "down-after-milliseconds main 3000",
              "failover-timeout main 10000");
      try (SentinelProcess sentinel = SentinelProcess.ours(directives)) {
        await()
            .atMost(TIMEOUT)
            .until(() -> query(sentinel, "REPLICAS").contains("master-link-status=ok"));

        master.kill();

        await()
            .atMost(TIMEOUT)
            .until(
                () -> query(sentinel, "GET-MASTER-ADDR-BY-NAME").contains(", " + replica.port()));
        // Reconnect, because Sentinel disconnects the clients of a promoted replica.
        try (RespClient client = RespClient.connect(replica.port())) {
          assertThat(client.text("APPEND", "k", "w")).isEqualTo("2");
        }
      }
    }
  }

  private static String query(SentinelProcess sentinel, String subcommand) {
    return RespClient.render(sentinel.client().call("SENTINEL", subcommand, "main"));
  }
}
