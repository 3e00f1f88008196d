package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that lacks writes on purpose never takes the place of a master that has them. */
class IncompleteReplicasTest {
  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"repl-apply-delay 3600", "repl-sync-less yes"})
  void failoverPassesItOver(String directive) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer incomplete = SimulatedServer.start(directive);
    SimulatedServer complete = SimulatedServer.start();
    master.client().text("SET", "old", 1);
    incomplete.follow(master);
    incomplete.awaitOffset(master);
    assertThat(master.client().wire("FAILOVER")).startsWith("-ERR").contains("would erase");

    complete.follow(master);
    complete.awaitOffset(master);
    assertThat(master.client().text("FAILOVER")).isEqualTo("OK");
    eventually(() -> complete.infoField("replication", "role").equals("master"));
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  void l5_aRestartWithoutReplSyncLessFetchesTheOlderKeys(String persistence) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer cache = SimulatedServer.start(persistence, "save 3600 1", "repl-sync-less yes");
    master.client().text("SET", "old", 1);
    cache.follow(master);
    master.client().text("SET", "new", 1);
    cache.awaitOffset(master);
    cache.stop();

    cache.restart(master.replicaOf(), "repl-sync-less no");
    cache.awaitEqual(master);
  }
}
