package dev.millrace.engine.replication.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a client which reads no stream, such as a backup job, gets the current dataset. */
class RdbOnlySyncTest {
  private static String rdbOf(SimulatedServer server, boolean saysRdbOnly) {
    try (RespClient job = server.connect()) {
      if (saysRdbOnly) {
        job.call("REPLCONF", "rdb-only", 1);
      }
      job.send("SYNC");
      // Empty lines keep the connection alive while the RDB is being written.
      String header = job.nextLine().strip();
      while (header.isEmpty()) {
        header = job.nextLine().strip();
      }
      byte[] rdb = job.readBytes(Integer.parseInt(header.substring(1)));
      return new String(rdb, StandardCharsets.ISO_8859_1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Simulated
  void aDelayedReplicaShouldSendWhatItHasApplied(boolean saysRdbOnly) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("repl-apply-delay 5");
    replica.follow(master);
    master.client().call("SET", "applied", "v");
    eventually(() -> replica.client().text("EXISTS", "applied").equals("1"));
    master.client().call("SET", "waiting", "v");
    replica.awaitOffset(master);
    assertThat(rdbOf(replica, saysRdbOnly)).contains("applied").doesNotContain("waiting");
  }

  @Test
  @Simulated
  void aWritableReplicaShouldSendTheLatestWritesOfItsOwnClients() {
    SimulatedServer replica = SimulatedServer.start("replica-read-only no");
    replica.follow(SimulatedServer.start("repl-ping-replica-period 3600"));
    assertThat(rdbOf(replica, true)).doesNotContain("own-key");
    replica.client().call("SET", "own-key", "v");
    assertThat(rdbOf(replica, true)).contains("own-key");
  }
}
