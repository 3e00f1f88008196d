package dev.millrace.engine.integration.durability;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that only a server counts as a copy of a write, because only it can be promoted. */
class CountedReplicasTest {
  /** Attaches a peer that acknowledges a new write of the master's client, also as fsynced. */
  private static void acknowledgeAWrite(SimulatedServer master, int port, String... options) {
    RespClient peer = master.connect();
    peer.text("REPLCONF", "listening-port", port);
    for (String option : options) {
      peer.text((Object[]) ("REPLCONF " + option).split(" ", -1));
    }
    peer.text("PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1);
    master.client().text("SET", "order", "paid");
    long offset = master.offset();
    peer.send("REPLCONF", "ACK", offset, "FACK", offset);
    eventually(
        () -> master.client().text("INFO").contains(port + ",state=online,offset=" + offset));
  }

  @Simulated
  @Test
  void waitAndWaitaofCountAServerButNotABackup() {
    try (SimulatedServer master = SimulatedServer.start("appendonly yes")) {
      acknowledgeAWrite(master, 0);
      assertThat(master.client().text("WAIT", 3, 10)).isEqualTo("0");
      assertThat(master.log()).doesNotContain("asks for");

      assertThat(master.client().text("WAIT", 1, 10)).isEqualTo("0");
      assertThat(master.client().text("WAITAOF", 1, 1, 2000)).isEqualTo("[1, 0]");
      assertThat(master.log()).containsOnlyOnce("asks for 1 replicas and has 0. A backup");

      acknowledgeAWrite(master, 7000);
      assertThat(master.client().text("WAIT", 1, 0)).isEqualTo("1");
      assertThat(master.client().text("WAITAOF", 1, 1, 0)).isEqualTo("[1, 1]");
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"capa delayed", "sync-less 1"})
  void waitDoesNotCountAServerThatNoFailoverPromotes(String option) {
    try (SimulatedServer master = SimulatedServer.start("appendonly yes")) {
      acknowledgeAWrite(master, 7000, option);
      assertThat(master.client().text("WAIT", 1, 10)).isEqualTo("0");
      assertThat(master.client().text("WAITAOF", 1, 1, 2000)).isEqualTo("[1, 0]");
    }
  }

  @Simulated
  @Test
  void aBackupDoesNotSatisfyMinReplicasToWrite() {
    try (SimulatedServer master = SimulatedServer.start("appendonly yes")) {
      acknowledgeAWrite(master, 0);
      master.client().text("CONFIG", "SET", "min-replicas-to-write", 1);

      assertThat(master.client().wire("SET", "a", 1)).startsWith("-NOREPLICAS");
      assertThat(master.info("replication")).containsEntry("min_slaves_good_slaves", "0");
      assertThat(master.log()).contains("min-replicas-to-write asks for 1 replicas and has 0");
    }
  }
}
