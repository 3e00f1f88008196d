package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A chosen replica that restarts becomes the master only with the data that it was chosen for. */
class RestartDuringPromotionTest {
  private static final String KEYS = "# Keyspace\r\ndb0:keys=100,expires=0\r\n";
  private static final String NO_KEYS = "# Keyspace\r\n";

  private final FakeWorld world =
      FakeWorld.watching(
          "monitor m 10.0.0.1 6379 1",
          "down-after-milliseconds m 1000",
          "failover-timeout m 20000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer chosen = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer other = world.server("10.0.0.3", 6379).follow(master);

  @BeforeEach
  void beginTheFailoverAndRestartTheReplica() {
    chosen.extraInfo = "slave_priority:1\r\n" + KEYS;
    other.offset -= 100;
    world.advance(3_000);
    master.stop();
    world.advance(2_500);
    assertThat(chosen.takeReceived("SLAVEOF")).containsExactly("SLAVEOF NO ONE");
    chosen.stop();
    chosen.runId = "e".repeat(40);
    chosen.isUp = true;
  }

  private void loseAllData() {
    chosen.replicationId = "f".repeat(40);
    chosen.offset = 0;
    chosen.extraInfo = NO_KEYS;
  }

  private void assertIsPromoted(boolean isPromoted) {
    world.advance(4_000);
    assertThat(world.events)
        .filteredOn(event -> event.startsWith("+promoted-slave"))
        .hasSize(isPromoted ? 1 : 0);
    assertThat(other.received.contains("SLAVEOF 10.0.0.2 6379")).isEqualTo(isPromoted);
  }

  @Test
  void oneThatHasAllItsDataIsPromoted() {
    chosen.promote();
    assertIsPromoted(true);
  }

  @Test
  void aStockServerThatHasLoadedItsAofIsPromotedWithoutItsIds() {
    chosen.promote();
    chosen.replicationId = "f".repeat(40);
    chosen.offset = 0;
    assertIsPromoted(true);
  }

  @Test
  void oneThatIsLoadingIsJudgedAfterwards() {
    chosen.promote();
    chosen.extraInfo = "loading:1\r\n" + NO_KEYS;
    assertIsPromoted(false);
    chosen.extraInfo = KEYS;
    assertIsPromoted(true);
  }

  @Test
  void l5_oneThatReturnsWithAnOlderDumpIsNotPromoted() {
    chosen.promote();
    chosen.offset /= 2;
    assertIsPromoted(false);
    assertThat(world.events).anyMatch(event -> event.matches("-stale-slave .*has restarted .*"));
    assertThat(other.received).contains("SLAVEOF NO ONE");
    assertThat(chosen.received).doesNotContain("SLAVEOF NO ONE");
  }

  @Test
  void l5_oneThatReturnsAsAReplicaWithAnOlderDumpIsNotChosenAgainForItsPriority() {
    chosen.offset /= 2;
    assertIsPromoted(false);
    assertThat(other.received).contains("SLAVEOF NO ONE");
    assertThat(chosen.received).doesNotContain("SLAVEOF NO ONE");
  }

  @Test
  void oneWithAnOlderDumpIsPromotedAtOnceIfNoOtherHasMore() {
    chosen.promote();
    chosen.offset -= 14;
    assertIsPromoted(true);
  }

  @Test
  void l5_oneThatReturnsAsAnEmptyReplicaIsNotPromoted() {
    loseAllData();
    world.advance(2_000);
    chosen.promote();
    assertIsPromoted(false);
  }

  @Test
  void anOperatorCanPromoteAnEmptyOneIfNoOtherIsLeft() {
    other.stop();
    loseAllData();
    chosen.promote();
    assertIsPromoted(false);
    world.advance(2_500);

    assertThat(world.call("failover", "m")).isEqualTo(SentinelQueries.OK);
    world.advance(3_500);

    assertThat(world.call("get-master-addr-by-name", "m").toString()).contains("10.0.0.2");
  }
}
