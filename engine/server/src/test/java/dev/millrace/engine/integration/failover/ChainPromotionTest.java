package dev.millrace.engine.integration.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Test;

class ChainPromotionTest {
  @Simulated
  @Test
  void l5_aReplicaOfAPromotedServerShouldNotCarryItsWritesBackToTheOldMaster() {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer middle = SimulatedServer.start();
        SimulatedServer last = SimulatedServer.start()) {
      middle.follow(master);
      last.follow(middle);
      master.client().text("SET", "k", "0");
      middle.awaitEqual(master);
      last.awaitEqual(master);

      // Both sides write equally many bytes, so that the offsets agree and the data does not.
      middle.client().text("REPLICAOF", "NO", "ONE");
      middle.client().text("SET", "k", "1");
      master.client().text("SELECT", "1");
      master.client().text("SET", "k", "2");
      SimulatedServer.eventually(() -> "1".equals(last.client().text("GET", "k")));

      last.follow(master);
      last.awaitOffset(master);
      assertThat(last.client().text("GET", "k")).isEqualTo("0");
      last.awaitEqual(master);
    }
  }
}
