package dev.millrace.engine.integration.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Test;

class FieldExpiryOnReplicaTest {
  @Simulated
  @Test
  void aFieldThatExpiresOnAccessShouldBeDeletedOnTheReplicaToo() {
    try (SimulatedServer master = SimulatedServer.start();
        SimulatedServer replica = SimulatedServer.start()) {
      replica.follow(master);
      master.client().text("DEBUG", "SET-ACTIVE-EXPIRE", "0");
      master.client().text("HSET", "h", "count", "10", "other", "1");
      master.client().text("HPEXPIRE", "h", "50", "FIELDS", "1", "count");
      SimulatedServer.sleepMillis(100);
      master.client().text("HINCRBY", "h", "count", "1");
      replica.awaitOffset(master);
      assertThat(replica.client().text("HGET", "h", "count")).isEqualTo("1");
    }
  }
}
