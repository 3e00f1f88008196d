package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A replica's priority does not outweigh the writes that it has lost in a restart. */
class RestartedReplicaTest {
  private final FakeWorld world =
      FakeWorld.watching("monitor m 10.0.0.1 6379 1", "down-after-milliseconds m 1000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer preferred = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer other = world.server("10.0.0.3", 6379).follow(master);
  private final FakeServer lagging = world.server("10.0.0.4", 6379).follow(master);

  @BeforeEach
  void restartThePreferredReplicaFromAnOlderDump() {
    preferred.extraInfo = "slave_priority:1\r\n";
    lagging.extraInfo = "slave_priority:50\r\n";
    lagging.offset /= 4;
    world.advance(3_000);
    restartFromAnOlderDump(preferred);
  }

  private static void restartFromAnOlderDump(FakeServer replica) {
    replica.stop();
    replica.runId = "e".repeat(40);
    replica.offset /= 2;
    replica.isLinkUp = false;
    replica.isUp = true;
  }

  private void assertIsChosenOnceTheMasterDies(FakeServer expected) {
    master.stop();
    world.advance(4_000);
    assertThat(List.of(preferred, other, lagging))
        .filteredOn(replica -> replica.received.contains("SLAVEOF NO ONE"))
        .containsExactly(expected);
  }

  private void reconnect() {
    world.advance(2_000);
    preferred.isLinkUp = true;
    world.advance(11_000);
  }

  @Test
  void l5_aReplicaThatStillHasThemIsChosen() {
    assertIsChosenOnceTheMasterDies(other);
  }

  @Test
  void l5_thatAlsoHoldsWhileItCatchesUp() {
    reconnect();
    assertIsChosenOnceTheMasterDies(other);
  }

  @Test
  void l5_thatAlsoHoldsIfTheSentinelHasNeverReachedTheMaster() {
    FakeWorld late =
        FakeWorld.watching(
            "monitor m 10.0.0.1 6379 1",
            "down-after-milliseconds m 5000",
            "known-replica m 10.0.0.2 6379",
            "known-replica m 10.0.0.3 6379");
    FakeServer dead = late.server("10.0.0.1", 6379);
    FakeServer restarted = late.server("10.0.0.2", 6379).follow(dead);
    FakeServer intact = late.server("10.0.0.3", 6379).follow(dead);
    restarted.extraInfo = "slave_priority:1\r\n";
    dead.stop();
    late.advance(2_000);
    restartFromAnOlderDump(restarted);

    late.advance(7_000);

    assertThat(intact.received).contains("SLAVEOF NO ONE");
    assertThat(restarted.received).doesNotContain("SLAVEOF NO ONE");
  }

  @Test
  void l5_itStillPrecedesAReplicaThatHasLess() {
    other.stop();
    assertIsChosenOnceTheMasterDies(preferred);
  }

  @Test
  void prioritiesCountAgainOnceItHasThemAgain() {
    reconnect();
    preferred.offset = other.offset;
    other.offset += 100;
    assertIsChosenOnceTheMasterDies(preferred);
  }

  @Test
  void prioritiesCountAgainInANewReplicationHistory() {
    world.advance(2_000);
    List.of(master, preferred, other, lagging)
        .forEach(server -> server.replicationId = "b".repeat(40));
    reconnect();
    assertIsChosenOnceTheMasterDies(preferred);
  }
}
