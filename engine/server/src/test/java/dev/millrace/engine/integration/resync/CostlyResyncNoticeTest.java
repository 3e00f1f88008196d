package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.Traffic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the notice that a partial resync is many times as large as a full sync. */
@Tag("slow")
@Timeout(120)
class CostlyResyncNoticeTest {
  private static final int VALUE_BYTES = 20_000;

  /** Lets the replica miss writes, and returns the number of notices so far. */
  private static long noticesAfterOutage(
      SimulatedServer master, SimulatedServer replica, int keys, long bytes) {
    replica.awaitOffset(master);
    replica.stop();
    Traffic.set(master.client(), "key", keys, VALUE_BYTES, bytes);
    replica.restart();
    replica.awaitEqual(master);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    return master.log().lines().filter(line -> line.contains("repl-log-max-gap-percent")).count();
  }

  @Test
  @Simulated
  void onlyTheFirstLongReplayOfOverwritesShouldBeLogged() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start(master.replicaOf());

    assertThat(noticesAfterOutage(master, replica, 1, 3_000_000)).isZero();
    assertThat(noticesAfterOutage(master, replica, 10, 18_000_000)).isOne();
    assertThat(noticesAfterOutage(master, replica, 10, 18_000_000)).isOne();
  }

  @Test
  @Simulated
  void aReplayOfNewKeysShouldNotBeLoggedAlthoughTheNewestBaseIsEmpty() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start(master.replicaOf());

    assertThat(noticesAfterOutage(master, replica, Integer.MAX_VALUE, 18_000_000)).isZero();
  }
}
