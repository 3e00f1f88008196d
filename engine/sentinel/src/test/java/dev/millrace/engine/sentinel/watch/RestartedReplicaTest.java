package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A replica's priority does not outweigh the writes that it has lost in a restart. */
class RestartedReplicaTest {
  private final FakeWorld world =
      FakeWorld.watching("monitor m 10.0.0.1 6379 1", "down-after-milliseconds m 1000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer preferred = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer other = world.server("10.0.0.3", 6379).follow(master);

  @BeforeEach
  void restartThePreferredReplicaFromAnOlderDump() {
    preferred.extraInfo = "slave_priority:1\r\n";
    world.advance(3_000);
    preferred.stop();
    preferred.runId = "e".repeat(40);
    preferred.offset /= 2;
    preferred.isLinkUp = false;
    preferred.isUp = true;
  }

  private void assertIsChosenOnceTheMasterDies(FakeServer expected, FakeServer rejected) {
    master.stop();
    world.advance(4_000);
    assertThat(expected.received).contains("SLAVEOF NO ONE");
    assertThat(rejected.received).doesNotContain("SLAVEOF NO ONE");
  }

  @Test
  void l5_aReplicaThatStillHasThemIsChosen() {
    assertIsChosenOnceTheMasterDies(other, preferred);
  }

  @Test
  void itsPriorityCountsAgainOnceItHasFollowedTheMaster() {
    world.advance(2_000);
    preferred.isLinkUp = true;
    world.advance(11_000);
    assertIsChosenOnceTheMasterDies(preferred, other);
  }
}
