package dev.millrace.engine.integration.replica;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a transaction that runs CLIENT PAUSE and then writes to an expired key. A paused server
 * normally does not delete expired keys. Within this transaction, however, the server must still
 * delete the key before it runs the write.
 */
@Timeout(60)
class PausedExpiryTest {
  @Simulated
  @Test
  void l5_keyExpiryShouldReplicateEvenAfterClientPauseInTheSameTransaction() {
    try (SimulatedServer master = SimulatedServer.start("repl-diskless-sync-delay 0");
        SimulatedServer replica = SimulatedServer.start()) {
      replica.beginToFollow(master.address());
      replica.awaitLink();
      RespClient client = master.client();
      client.text("DEBUG", "SET-ACTIVE-EXPIRE", 0);
      client.text("SET", "written", 5, "PX", 1);
      client.text("SET", "read", 5, "PX", 1);
      sleepMillis(2);

      client.text("MULTI");
      client.text("CLIENT", "PAUSE", 60_000, "WRITE");
      client.text("INCR", "written");
      assertThat(client.text("EXEC")).isEqualTo("[OK, 1]");

      replica.awaitOffset(master);
      assertThat(replica.client().text("GET", "written")).isEqualTo("1");
      assertThat(client.text("GET", "read")).isEqualTo("(nil)");
      assertThat(client.text("DBSIZE")).as("the pause only hides").isEqualTo("2");
    }
  }
}
