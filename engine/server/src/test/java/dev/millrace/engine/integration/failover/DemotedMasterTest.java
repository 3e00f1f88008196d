package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a master sends to its replicas when it becomes a replica itself. */
@Tag("slow")
class DemotedMasterTest {
  @ParameterizedTest
  @Simulated
  @CsvSource({"yes,no", "no,no", "yes,yes"})
  void aReplicaThatHasJustReceivedItsBaseShouldGetTheLastWrite(String aof, String compression) {
    SimulatedServer master =
        SimulatedServer.start("appendonly " + aof, "repl-compression " + compression);
    // After a compressed base on the same connection, the stream waits for the delayed ACK.
    SimulatedServer replica =
        SimulatedServer.start("repl-rdb-channel no", "repl-compression " + compression);
    master.routeTo(replica).delay(Duration.ofMillis(50));

    demoteAfterTheBase(master, replica);

    eventually(() -> "paid".equals(replica.client().text("GET", "order")));
    eventually(() -> master.infoNumber("replication", "connected_slaves") == 0);
  }

  /** The master checks for overdue replicas once a second, so one of the two runs meets that. */
  @ParameterizedTest
  @Simulated
  @ValueSource(ints = {0, 500})
  void aDistantReplicaShouldHaveASecondToGetTheLastWrite(int phaseMillis) {
    SimulatedServer master = SimulatedServer.start("repl-compression yes");
    SimulatedServer replica = SimulatedServer.start("repl-rdb-channel no", "repl-compression yes");
    master.routeTo(replica).delay(Duration.ofMillis(350));
    sleepMillis(phaseMillis);

    demoteAfterTheBase(master, replica);

    eventually(() -> "paid".equals(replica.client().text("GET", "order")));
  }

  @Test
  @Simulated
  void aReplicaThatDoesNotReadShouldBeDisconnectedSoon() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    master.routeTo(replica).stall();
    master.client().text("SET", "large", "v".repeat(8 << 20));

    demote(master);

    sleepMillis(3000);
    assertThat(master.infoNumber("replication", "connected_slaves")).isZero();
  }

  private static void demoteAfterTheBase(SimulatedServer master, SimulatedServer replica) {
    master.client().text("SET", "order", "open");
    replica.client().text("REPLICAOF", master.host.address(), master.port());
    while (!master.client().text("INFO", "replication").contains("state=online")) {
      sleepMillis(1);
    }
    master.client().text("SET", "order", "paid");
    demote(master);
  }

  /** The new master never answers, so that the replica cannot resync. */
  private static void demote(SimulatedServer master) {
    master.client().text("REPLICAOF", master.host.address(), 1);
  }
}
