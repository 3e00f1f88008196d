package dev.millrace.engine.integration.link;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a master tells the status page about a replica. */
@Tag("slow")
class ReplicaStatusTest {
  private static RespClient attach(SimulatedServer master) {
    RespClient replica = master.connect();
    replica.text("REPLCONF", "ip-address", "replica.example", "listening-port", 7000);
    replica.text("PSYNC", master.infoField("replication", "master_replid"), master.offset() + 1);
    return replica;
  }

  @Test
  @Simulated
  void aResyncShouldNameTheAnnouncedAddressAlsoAfterARestart() {
    SimulatedServer master = SimulatedServer.start("appendonly yes");
    attach(master).close();
    sleepMillis(1000);
    String before = master.client().text("MILLRACE", "RESYNCS");
    master.stop();
    master.restart();
    assertThat(List.of(before, master.client().text("MILLRACE", "RESYNCS")))
        .allMatch(reply -> reply.contains("replica.example:7000"));
  }

  @Test
  @Simulated
  void aMasterShouldEstimateWhenACatchUpEnds() {
    SimulatedServer master = SimulatedServer.start("appendonly yes");
    RespClient replica = attach(master);
    master.client().text("SET", "k", "v".repeat(30_000));
    sleepMillis(5000);
    assertThat(master.infoField("replication", "slave0")).endsWith("catch_up_seconds=-1");
    for (int offset = 100; offset <= 10_000; offset += 100) {
      replica.send("REPLCONF", "ACK", offset);
      sleepMillis(100);
    }
    assertThat(master.infoField("replication", "slave0")).matches(".*catch_up_seconds=2[01]");
    replica.send("REPLCONF", "ACK", master.offset());
    sleepMillis(100);
    assertThat(master.infoField("replication", "slave0")).endsWith("catch_up_seconds=0");
  }
}
