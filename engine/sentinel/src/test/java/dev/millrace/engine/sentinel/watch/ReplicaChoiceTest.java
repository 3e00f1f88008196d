package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the selection of the replica to promote. */
class ReplicaChoiceTest {
  private final FakeWorld world = FakeWorld.watching("monitor m 10.0.0.1 6379 2");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer first = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer second = world.server("10.0.0.3", 6379).follow(master);
  private final FakeServer third = world.server("10.0.0.4", 6379).follow(master);

  /** Starts a failover and returns the selected replica, or null. */
  private @Nullable FakeServer chosen() {
    world.advance(12_000);
    world.events.clear();
    world.call("failover", "m");
    world.advance(1_500);
    for (FakeServer replica : master.replicas) {
      if (world.events.stream()
          .anyMatch(e -> e.startsWith("+selected-slave slave " + replica.ip))) {
        return replica;
      }
    }
    return null;
  }

  @Test
  void shouldSelectTheHighestOffset() {
    second.offset = 1_001;
    assertThat(chosen()).isSameAs(second);
  }

  @Test
  void shouldBreakOffsetTiesByDurableOffset() {
    third.extraInfo = "log_durable_offset:990\r\n";
    second.extraInfo = "log_durable_offset:980\r\n";
    assertThat(chosen()).isSameAs(third);
  }

  @Test
  void ofEquallyCurrentReplicasOneWithoutAGapIsChosen() {
    first.extraInfo = "repl_skip_state:fetching\r\nlog_durable_offset:990\r\n";
    second.extraInfo = "repl_skip_state:incomplete\r\nlog_durable_offset:990\r\n";
    third.extraInfo = "repl_skip_state:none\r\nlog_durable_offset:980\r\n";
    assertThat(chosen()).isSameAs(third);
  }

  @Test
  void aFetchingReplicaIsChosenIfItHasMoreWrites() {
    second.extraInfo = "repl_skip_state:fetching\r\n";
    second.offset = 1_001;
    assertThat(chosen()).isSameAs(second);
  }

  @Test
  void shouldBreakRemainingTiesBySmallestRunId() {
    second.runId = "0".repeat(40);
    assertThat(chosen()).isSameAs(second);
  }

  @Test
  void shouldRankAReplicaWithoutARunIdLast() {
    first.runId = "";
    assertThat(chosen()).isSameAs(second);
  }

  @Test
  void shouldWaitOnePingPeriodForTheOffsetOfASilentReplica() {
    world.advance(15_000);
    third.isSilent = true;
    world.call("failover", "m");
    world.advance(500);
    assertThat(world.events).noneMatch(event -> event.startsWith("+selected-slave"));

    world.advance(1_000);
    assertThat(world.events).anyMatch(event -> event.startsWith("+selected-slave"));
  }

  @Test
  void aPriorityThatWasSetJustBeforeTheCommandCounts() {
    world.advance(600);
    third.extraInfo = "slave_priority:10\r\n";
    world.call("failover", "m");
    world.advance(1_500);
    assertThat(world.takeEvents("+selected-slave")).singleElement().asString().contains(third.ip);
  }

  @Test
  void aReplicaThatHasReturnedJustBeforeTheCommandCounts() {
    third.extraInfo = "slave_priority:10\r\n";
    world.advance(1_000);
    third.stop();
    world.advance(40_200);
    third.isUp = true;
    world.call("failover", "m");
    world.advance(1_500);
    assertThat(world.takeEvents("+selected-slave")).singleElement().asString().contains(third.ip);
  }

  @Test
  void theChoiceIsExplainedForEveryReplica() {
    first.extraInfo = "slave_priority:0\r\n";
    third.offset = 1_001;
    assertThat(chosen()).isSameAs(third);
    assertThat(world.takeEvents("+failover-choice", "-failover-choice"))
        .map(event -> event.replaceFirst(" slave (\\S+) .* #", " $1 "))
        .containsExactly(
            "+failover-choice 10.0.0.4:6379 its offset is greater",
            "-failover-choice 10.0.0.2:6379 it reports priority 0: that is its replica-priority, or it is delayed or lacks data",
            "-failover-choice 10.0.0.3:6379 the chosen replica ranks first: its offset is greater");
  }

  @Test
  void shouldRankByPriorityBeforeOffset() {
    second.offset = 1_001;
    third.extraInfo = "slave_priority:10\r\n";
    assertThat(chosen()).isSameAs(third);
  }

  @Test
  void shouldExcludeReplicasThatAreDownOrHavePriorityZero() {
    first.extraInfo = "slave_priority:0\r\n";
    second.stop();
    third.extraInfo = "master_link_down_since_seconds:301\r\n";
    world.advance(12_000);
    assertThat(world.call("failover", "m"))
        .isEqualTo(new Reply.Failure("NOGOODSLAVE No suitable replica to promote"));
    third.extraInfo = "master_link_down_since_seconds:299\r\n";
    assertThat(chosen()).isSameAs(third);
  }

  @Test
  void shouldNotSelectAReplicaWithAnUnrelatedReplicationId() {
    second.replicationId = "c".repeat(40);
    second.offset = 9_000_000;
    second.extraInfo = "slave_priority:1\r\n";
    third.offset = 1_001;
    assertThat(chosen()).isSameAs(third);
  }

  @Test
  void shouldPreferTheMostCommonReplicationIdIfNoReplicaMatchesTheMaster() {
    master.replicationId = "0".repeat(40);
    first.replicationId = "c".repeat(40);
    first.offset = 9_000_000;
    third.offset = 1_001;
    assertThat(chosen()).isSameAs(third);
  }

  @Test
  void shouldRankAReplicaByTheLastOffsetThatItSharesWithTheMaster() {
    second.replicationId = "c".repeat(40);
    second.offset = 9_000_000;
    second.extraInfo = "master_replid2:" + "a".repeat(40) + "\r\nsecond_repl_offset:1101\r\n";
    third.offset = 1_050;
    assertThat(chosen()).as("1100 are common").isSameAs(second);
    assertThat(new History("x", 5, "", 0).commonWith(new History("y", 9, "x", 4))).isEqualTo(3);
  }
}
