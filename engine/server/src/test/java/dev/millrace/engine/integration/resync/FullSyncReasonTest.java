package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.Traffic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests what a server blames for a full sync if its own AOF began with one. */
@Tag("slow")
@Timeout(120)
class FullSyncReasonTest {
  /** What the promoted server goes through before the absent replica returns. */
  enum Meanwhile {
    NOTHING,
    RESTART,
    DELETION
  }

  private static void write(SimulatedServer master) {
    Traffic.set(master.client(), "key", 10, 1000, 100_000);
  }

  private static SimulatedServer stoppedReplicaOf(SimulatedServer master) {
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    write(master);
    replica.awaitOffset(master);
    replica.stop();
    write(master);
    return replica;
  }

  private static void deleteHistory(SimulatedServer server) {
    long end = server.offset();
    server.client().text("CONFIG", "SET", "aof-retention-size", 1, "aof-retention-grace", 0);
    server.client().text("BGREWRITEAOF");
    eventually(() -> server.infoNumber("replication", "log_first_byte_offset") > end);
  }

  private static String decisionFor(SimulatedServer replica, SimulatedServer master) {
    replica.restart(master.replicaOf());
    replica.awaitEqual(master);
    return master.infoField("replication", "last_resync");
  }

  @ParameterizedTest
  @EnumSource
  @Simulated
  void aPromotedServerShouldNotBlameRetentionForWhatItNeverHeld(Meanwhile meanwhile) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer absent = stoppedReplicaOf(master);
    SimulatedServer promoted = SimulatedServer.start();
    promoted.follow(master);
    long began = promoted.infoNumber("replication", "log_first_byte_offset") - 1;
    promoted.client().text("REPLICAOF", "NO", "ONE");
    write(promoted);
    switch (meanwhile) {
      case NOTHING -> {}
      case RESTART -> {
        promoted.stop();
        promoted.restart();
      }
      case DELETION -> deleteHistory(promoted);
    }

    assertThat(decisionFor(absent, promoted))
        .contains(
            "never held its offset: this server began its AOF at " + began + ",", "(BEFORE_LOG)")
        .doesNotContain("aof-retention-size");
  }

  @Test
  @Simulated
  void aPromotedServerShouldBlameRetentionForWhatItHasDeleted() {
    SimulatedServer master = SimulatedServer.start();
    write(master);
    SimulatedServer promoted = SimulatedServer.start();
    promoted.follow(master);
    SimulatedServer absent = stoppedReplicaOf(master);
    promoted.awaitOffset(master);
    promoted.client().text("REPLICAOF", "NO", "ONE");
    deleteHistory(promoted);
    promoted.stop();
    promoted.restart();

    assertThat(decisionFor(absent, promoted)).contains("aof-retention-size would change that");
  }

  @Test
  @Simulated
  void aReplicasFullSyncShouldBeNamedAsTheCauseForItsAbsentSubReplica() {
    SimulatedServer master = SimulatedServer.start("repl-backlog-size 16kb");
    SimulatedServer middle = SimulatedServer.start(master.replicaOf());
    middle.awaitLink();
    SimulatedServer absent = SimulatedServer.start();
    absent.follow(middle);
    write(master);
    absent.awaitOffset(master);
    absent.stop();
    middle.stop();
    Traffic.set(master.client(), "key", 10, 1000, 3_000_000);
    deleteHistory(master);

    middle.restart();

    eventually(() -> middle.log().contains("can no longer resume"));
    assertThat(middle.log())
        .contains("This server's AOF began after its offset")
        .doesNotContain("To keep more in future");
    assertThat(middle.infoField("replication", "absent_replica0")).endsWith("setting=");
  }
}
