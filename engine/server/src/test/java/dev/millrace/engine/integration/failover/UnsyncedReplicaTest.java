package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a stock Sentinel finds priority 0 on a replica whose data is no master's. */
class UnsyncedReplicaTest {
  private static final String AOF = "appendonly yes";
  private static final String NO_AOF = "appendonly no";

  private static void assertPromotable(SimulatedServer replica) {
    assertThat(replica.info("replication"))
        .containsEntry("slave_priority", "100")
        .doesNotContainKey("replica_priority_after_sync");
  }

  private static void assertUnsynced(SimulatedServer replica) {
    assertThat(replica.info("replication"))
        .containsEntry("slave_priority", "0")
        .containsEntry("replica_priority_after_sync", "100");
  }

  private static SimulatedServer replicaWithKeys(SimulatedServer master, String persistence) {
    SimulatedServer replica = SimulatedServer.start(master.replicaOf(), persistence);
    replica.awaitLink();
    master.client().text("SET", "key", 1);
    replica.awaitEqual(master);
    return replica;
  }

  private static void saveAndCrash(SimulatedServer server, String... directives) {
    server.client().text("SAVE");
    server.kill();
    server.restart(directives);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {AOF, NO_AOF})
  void aNewReplicaIsPromotableOnlyFromItsFirstSyncOn(String persistence) {
    SimulatedServer master = SimulatedServer.start();
    master.kill();
    SimulatedServer replica = SimulatedServer.start(master.replicaOf(), persistence);
    assertUnsynced(replica);
    sleepMillis(3000);
    saveAndCrash(replica);
    assertUnsynced(replica);

    master.restart();
    replica.awaitLink();
    assertPromotable(replica);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {AOF, NO_AOF})
  void aReplicaStaysPromotableThroughRestartsWithoutItsMaster(String persistence) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaWithKeys(master, persistence);
    master.kill();
    sleepMillis(100);

    for (int crash = 0; crash < 3; crash++) {
      saveAndCrash(replica);
      assertPromotable(replica);
      sleepMillis(3000);
    }
    replica.stop();
    replica.restart();
    assertPromotable(replica);
    replica.beginToFollow(SimulatedServer.NOWHERE);
    assertPromotable(replica);
  }

  @Simulated
  @Test
  void aReplicaThatCannotMeasureItsAgeStaysPromotableThroughARestart() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaWithKeys(master, AOF);
    master.client().text("CONFIG", "SET", "maxclients", 2);
    master.client().text("CLIENT", "KILL", "TYPE", "normal");
    eventually(() -> replica.infoNumber("replication", "master_data_age_ms") == -1);
    sleepMillis(3000);
    master.kill();

    saveAndCrash(replica);

    assertPromotable(replica);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {AOF, NO_AOF})
  void aFormerMasterIsNotPromotableUntilItHasResynced(String persistence) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer server = replicaWithKeys(master, persistence);
    master.kill();
    server.client().text("REPLICAOF", "NO", "ONE");
    server.client().text("SET", "own", 1);
    server.beginToFollow(master.address());
    assertUnsynced(server);
    saveAndCrash(server);
    assertUnsynced(server);

    master.restart();
    server.awaitLink();
    assertPromotable(server);
  }

  @Simulated
  @Test
  void aMasterThatHandsOverIsPromotableUnlessTheHandoverIsAborted() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = replicaWithKeys(master, AOF);
    master.routeTo(replica).stall();
    master
        .client()
        .text("FAILOVER", "TO", replica.address(), replica.port(), "FORCE", "TIMEOUT", 10);
    eventually(() -> master.infoField("replication", "role").equals("slave"));
    assertPromotable(master);

    master.client().text("FAILOVER", "ABORT");
    master.beginToFollow(SimulatedServer.NOWHERE);
    assertUnsynced(master);
  }
}
