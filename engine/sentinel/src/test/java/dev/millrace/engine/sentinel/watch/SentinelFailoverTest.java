package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests automatic failover: promotion of the best replica, reconfiguration of the others, and the
 * emitted events.
 */
class SentinelFailoverTest {
  private final FakeWorld world =
      FakeWorld.watching(
          "monitor m 10.0.0.1 6379 1",
          "down-after-milliseconds m 1000",
          "failover-timeout m 20000",
          "client-reconfig-script m /reconfigure");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer first = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer second = world.server("10.0.0.3", 6379).follow(master);

  @BeforeEach
  void discover() {
    second.offset = 2_000;
    second.runId = "f".repeat(40);
    world.advance(3_000);
  }

  @Test
  void shouldEmitAnEventForEveryFailoverStep() {
    String id = ((Reply.Text) world.call("myid")).text();
    assertThat(world.takeEvents("+slave"))
        .containsExactly(
            "+slave slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379",
            "+slave slave 10.0.0.3:6379 10.0.0.3 6379 @ m 10.0.0.1 6379");
    master.stop();
    world.advance(2_500);
    assertThat(second.takeReceived(""))
        .containsSequence(
            "MULTI",
            "SLAVEOF NO ONE",
            "CONFIG REWRITE",
            "CLIENT KILL TYPE normal",
            "CLIENT KILL TYPE pubsub",
            "EXEC");
    second.promote();
    world.advance(1_000);
    assertThat(first.takeReceived("SLAVEOF")).containsExactly("SLAVEOF 10.0.0.3 6379");
    first.follow(second);
    world.advance(2_000);
    String replica = "slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379";
    String promoted = "slave 10.0.0.3:6379 10.0.0.3 6379 @ m 10.0.0.1 6379";
    assertThat(world.events)
        .containsExactly(
            "+sdown master m 10.0.0.1 6379",
            "+odown master m 10.0.0.1 6379 #quorum 1/1",
            "+new-epoch 1",
            "+try-failover master m 10.0.0.1 6379",
            "+vote-for-leader " + id + " 1",
            "+elected-leader master m 10.0.0.1 6379",
            "+failover-state-select-slave master m 10.0.0.1 6379",
            "+selected-slave " + promoted,
            "+failover-choice " + promoted + " #its offset is greater",
            "+failover-state-send-slaveof-noone " + promoted,
            "-failover-choice "
                + replica
                + " #the chosen replica ranks first: its offset is greater",
            "+failover-state-wait-promotion " + promoted,
            "-role-change " + promoted + " new reported role is master",
            "+promoted-slave " + promoted,
            "+failover-state-reconf-slaves master m 10.0.0.1 6379",
            "+slave-reconf-sent " + replica,
            "+slave-reconf-inprog " + replica,
            "+slave-reconf-done " + replica,
            "+failover-end master m 10.0.0.1 6379",
            "+switch-master m 10.0.0.1 6379 10.0.0.3 6379",
            "+slave slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.3 6379",
            "+slave slave 10.0.0.1:6379 10.0.0.1 6379 @ m 10.0.0.3 6379");
    assertThat(world.programs.getFirst().arguments())
        .containsExactly(
            "/reconfigure", "m", "leader", "start", "10.0.0.1", "6379", "10.0.0.3", "6379");
    assertThat(world.disk)
        .contains(
            List.of("monitor", "m", "10.0.0.3", "6379", "1"),
            List.of("config-epoch", "m", "1"),
            List.of("known-replica", "m", "10.0.0.1", "6379"));
  }

  /** Stops the master and completes the promotion of the second replica. */
  private void replaceMaster() {
    world.events.clear();
    master.stop();
    world.advance(2_500);
    second.promote();
    world.advance(500);
  }

  @Test
  void shouldAbortIfNoReplicaIsEligible() {
    first.extraInfo = "slave_priority:0\r\n";
    second.extraInfo = "slave_priority:0\r\n";
    world.advance(11_000);
    master.stop();
    world.advance(4_000);
    assertThat(world.events).contains("-failover-abort-no-good-slave master m 10.0.0.1 6379");
    assertThat(world.field("flags", "master", "m")).isEqualTo("s_down,o_down,master,disconnected");
  }

  @Test
  void shouldAbortIfThePromotionTimesOut() {
    master.stop();
    world.advance(20_000);
    assertThat(world.events)
        .noneMatch(event -> event.startsWith("-failover-abort"))
        .contains("+odown master m 10.0.0.1 6379 #quorum 1/1");
    world.advance(3_000);
    assertThat(world.events).contains("-failover-abort-slave-timeout master m 10.0.0.1 6379");
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave");
    world.events.clear();
    world.advance(21_000);
    assertThat(world.events)
        .as("and tries again later")
        .contains("+try-failover master m 10.0.0.1 6379");
  }

  @Test
  void shouldHonorParallelSyncs() {
    FakeServer third = world.server("10.0.0.4", 6379).follow(master);
    world.advance(11_000);
    replaceMaster();
    assertThat(world.call("get-master-addr-by-name", "m").toString()).contains("10.0.0.3");
    first.isLinkUp = false;
    first.follow(second);
    world.advance(3_000);
    assertThat(world.events)
        .contains("+slave-reconf-inprog slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379");
    assertThat(third.received).doesNotContain("SLAVEOF 10.0.0.3 6379");
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave,reconf_inprog");
    first.isLinkUp = true;
    world.advance(1_500);
    assertThat(third.received).contains("SLAVEOF 10.0.0.3 6379");
  }

  @Test
  void shouldSkipAReplicaWhoseReconfigurationTimesOut() {
    replaceMaster();
    world.advance(9_000);
    assertThat(world.events).doesNotContain("+failover-end master m 10.0.0.1 6379");
    world.advance(2_000);
    assertThat(world.events)
        .contains(
            "-slave-reconf-sent-timeout slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379",
            "+switch-master m 10.0.0.1 6379 10.0.0.3 6379");
  }

  @Test
  void shouldStopWaitingForReplicasAtTheFailoverTimeout() {
    FakeServer third = world.server("10.0.0.4", 6379).follow(master);
    world.advance(11_000);
    replaceMaster();
    first.isLinkUp = false;
    first.follow(second);
    world.advance(21_000);
    assertThat(third.received).contains("SLAVEOF 10.0.0.3 6379");
    assertThat(world.events)
        .containsSubsequence(
            "+failover-end-for-timeout master m 10.0.0.1 6379",
            "+failover-end master m 10.0.0.1 6379",
            "+slave-reconf-sent-be slave 10.0.0.4:6379 10.0.0.4 6379 @ m 10.0.0.1 6379",
            "+switch-master m 10.0.0.1 6379 10.0.0.3 6379");
  }

  @Test
  void shouldFailOverAgainIfTheNewMasterDiesDuringReconfiguration() {
    replaceMaster();
    second.stop();
    world.advance(4_500);
    assertThat(world.events).contains("+switch-master m 10.0.0.1 6379 10.0.0.3 6379");
    first.promote();
    world.advance(2_000);
    assertThat(world.events).contains("+switch-master m 10.0.0.3 6379 10.0.0.2 6379");
  }

  @Test
  void shouldReplaceManyMastersAtOnce() {
    FakeWorld many = new FakeWorld();
    many.configure("myid " + "0".repeat(40));
    for (int i = 0; i < 20; i++) {
      String name = "m" + i;
      many.configure("monitor " + name + " 10.1.0." + i + " 6379 2");
      many.configure("down-after-milliseconds " + name + " 1000");
      many.server("10.2.0." + i, 6379).follow(many.server("10.1.0." + i, 6379));
    }
    many.sentinel.start();
    for (int i = 0; i < 20; i++) {
      many.peer("10.0.1.1", "m" + i).actAsSentinel(true);
    }
    many.advance(3_000);
    for (int i = 0; i < 20; i++) {
      many.server("10.1.0." + i, 6379).stop();
    }
    many.advance(4_000);
    for (int i = 0; i < 20; i++) {
      many.server("10.2.0." + i, 6379).promote();
    }
    many.advance(2_000);
    assertThat(many.takeEvents("+switch-master")).hasSize(20);
  }

  @Test
  void aFailoverShouldSkipAStuckReplica() {
    second.extraInfo = "repl_stuck:1\r\nslave_priority:0\r\n";
    second.isLinkUp = false;
    master.stop();
    world.advance(3_000);
    assertThat(first.takeReceived("SLAVEOF")).containsExactly("SLAVEOF NO ONE");
    first.promote();
    world.advance(1_000);
    second.follow(first).isLinkUp = false;
    world.advance(2_000);
    assertThat(world.events).contains("+switch-master m 10.0.0.1 6379 10.0.0.2 6379");
  }
}
