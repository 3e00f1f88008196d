package dev.millrace.engine.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a replica whose master has no persistence, crashes and immediately restarts empty. */
@Timeout(120)
@Tag("server")
class LostMasterTest {
  private LiveServer master;
  private LiveServer replica;

  @BeforeEach
  void fillBoth() {
    master = LiveServer.start("--appendonly", "no", "--save", "");
    replica = LiveServer.start("--replicaof", "127.0.0.1", Integer.toString(master.port()));
    Followers.awaitLink(replica);
    for (int i = 0; i < 100; i++) {
      master.client().text("SET", "key:" + i, "value");
    }
    Followers.awaitEqual(master, replica);
  }

  @AfterEach
  void stopBoth() {
    replica.close();
    master.close();
  }

  private void loseData() {
    master.kill();
    master.restart();
  }

  private String keys() {
    return RespClient.render(replica.client().call("DBSIZE"));
  }

  @Test
  @Tag("long")
  void withoutSentinelTheReplicaShouldBecomeEmptyLikeItsMaster() {
    loseData();

    await().atMost(Followers.TIMEOUT).until(() -> keys().equals("0"));
  }

  @Test
  void theReplicaShouldKeepItsDataWhileWaitingForSentinel() {
    try (RespClient sentinel = RespClient.connect(replica.port())) {
      sentinel.text("MILLRACE", "GUARD", "60000");
      loseData();
      await()
          .atMost(Followers.TIMEOUT)
          .untilAsserted(() ->
              assertThat(replica.info("replication").get("master_link_down_reason"))
                  .contains("the master restarted without its data", "waiting for a Sentinel"));
      assertThat(keys()).isEqualTo("100");

      replica.client().text("REPLICAOF", "NO", "ONE");
      replica.client().text("REPLICAOF", "127.0.0.1", Integer.toString(master.port()));
      await().atMost(Followers.TIMEOUT).until(() -> keys().equals("0"));
    }
  }

  @Test
  @Tag("long")
  void aReplicaShouldSyncFromAnEmptyMasterIfSentinelDoesNotFailOverInTime() {
    try (RespClient sentinel = RespClient.connect(replica.port())) {
      sentinel.text("MILLRACE", "GUARD", "1500");
      loseData();
      await().atMost(Duration.ofSeconds(60)).until(() -> keys().equals("0"));
    }
  }
}
