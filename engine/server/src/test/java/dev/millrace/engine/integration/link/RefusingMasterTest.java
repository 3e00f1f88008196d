package dev.millrace.engine.integration.link;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Test;

class RefusingMasterTest {
  @Test
  @Simulated
  void aReplicaShouldNameTheNextStep() {
    expectAdvice("set masterauth", "requirepass secret");
    expectAdvice("+psync", "user default on nopass +@all -@admin");
    expectAdvice("export an RDB file", "rename-command PSYNC ''", "rename-command SYNC ''");
  }

  private static void expectAdvice(String advice, String... masterDirectives) {
    SimulatedServer replica =
        SimulatedServer.start(SimulatedServer.start(masterDirectives).replicaOf());
    eventually(() ->
        replica.info("replication").getOrDefault("master_link_down_reason", "").contains(advice));
    assertThat(replica.info("replication").get("master_link_down_reason")).doesNotContain("java.");
  }
}
