package dev.millrace.engine.integration;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a replica whose master has no persistence, crashes and immediately restarts empty. */
@Timeout(120)
@Tag("slow")
@SuppressWarnings("NullAway.Init") // each test calls fillBoth(), which needs its world
class LostMasterTest {
  private SimulatedServer master;
  private SimulatedServer replica;

  private void fillBoth() {
    master = SimulatedServer.start("appendonly no", "save \"\"");
    replica = SimulatedServer.start(master.replicaOf());
    replica.awaitLink();
    for (int i = 0; i < 100; i++) {
      master.client().text("SET", "key:" + i, "value");
    }
    replica.awaitEqual(master);
  }

  private void loseData() {
    master.kill();
    master.restart();
  }

  private String downReason() {
    return replica.info("replication").getOrDefault("master_link_down_reason", "");
  }

  private String keys() {
    return RespClient.render(replica.client().call("DBSIZE"));
  }

  @Simulated
  @Test
  void withoutSentinelTheReplicaShouldBecomeEmptyLikeItsMaster() {
    fillBoth();
    loseData();

    eventually(() -> keys().equals("0"));
  }

  @Simulated
  @Test
  void theReplicaShouldKeepItsDataWhileWaitingForSentinel() {
    fillBoth();
    try (RespClient sentinel = replica.connect()) {
      sentinel.text("MILLRACE", "GUARD", "60000");
      loseData();
      eventually(() -> downReason().contains("waiting for a Sentinel"));
      assertThat(downReason()).contains("the master restarted without its data");
      assertThat(keys()).isEqualTo("100");

      replica.client().text("REPLICAOF", "NO", "ONE");
      replica.client().text("REPLICAOF", master.address(), master.port());
      eventually(() -> keys().equals("0"));
    }
  }

  @Simulated
  @Test
  void aReplicaShouldSyncFromAnEmptyMasterIfSentinelDoesNotFailOverInTime() {
    fillBoth();
    try (RespClient sentinel = replica.connect()) {
      sentinel.text("MILLRACE", "GUARD", "1500");
      loseData();
      eventually(() -> keys().equals("0"));
    }
  }
}
