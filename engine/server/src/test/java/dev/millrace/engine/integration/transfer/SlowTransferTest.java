package dev.millrace.engine.integration.transfer;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Test;

/** A transfer that is copied through the event loop, as under TLS. */
class SlowTransferTest {

  @Test
  @Simulated
  void aReplicaThatReadsSlowlyAndSendsNothingShouldTimeOutOnlyOnceItStopsReading() {
    SimulatedServer master = SimulatedServer.start("repl-timeout 2", "rdbcompression no");
    master.client().text("SETRANGE", "zeros", 500_000, "x");
    SimulatedServer replica = SimulatedServer.start("repl-rdb-channel no");
    Route route = master.routeTo(replica);
    route.buffers(4 << 10);
    route.bandwidth(16 << 10);
    replica.beginToFollow(master.address());
    eventually(() -> master.client().text("INFO", "replication").contains("state=send_bulk"));

    // Redis sends nothing while it receives a base.
    route.stallFrom(replica.host);
    sleepMillis(10_000);
    assertThat(master.log()).doesNotContain("neither read nor sent");

    route.stall();
    eventually(() -> master.log().contains("neither read nor sent"));
  }
}
