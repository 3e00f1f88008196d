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
    world.pass(3_000);
  }

  @Test
  void shouldEmitAnEventForEveryFailoverStep() {
    String id = ((Reply.Text) world.ask("myid")).text();
    assertThat(world.takeEvents("+slave"))
        .containsExactly(
            "+slave slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379",
            "+slave slave 10.0.0.3:6379 10.0.0.3 6379 @ m 10.0.0.1 6379");
    master.stop();
    world.pass(2_500);
    assertThat(second.takeHeard(""))
        .containsSequence(
            "MULTI",
            "SLAVEOF NO ONE",
            "CONFIG REWRITE",
            "CLIENT KILL TYPE normal",
            "CLIENT KILL TYPE pubsub",
            "EXEC");
    second.lead();
    world.pass(1_000);
    assertThat(first.takeHeard("SLAVEOF")).containsExactly("SLAVEOF 10.0.0.3 6379");
    first.follow(second);
    world.pass(2_000);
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
            "+failover-state-send-slaveof-noone " + promoted,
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
    assertThat(world.programs.getFirst().words())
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
    world.pass(2_500);
    second.lead();
    world.pass(500);
  }

  @Test
  void shouldAbortIfNoReplicaIsEligible() {
    first.more = "slave_priority:0\r\n";
    second.more = "slave_priority:0\r\n";
    world.pass(11_000);
    master.stop();
    world.pass(4_000);
    assertThat(world.events).contains("-failover-abort-no-good-slave master m 10.0.0.1 6379");
    assertThat(world.field("flags", "master", "m")).isEqualTo("s_down,o_down,master,disconnected");
  }

  @Test
  void shouldAbortIfThePromotionTimesOut() {
    master.stop();
    world.pass(20_000);
    assertThat(world.events)
        .noneMatch(event -> event.startsWith("-failover-abort"))
        .contains("+odown master m 10.0.0.1 6379 #quorum 1/1");
    world.pass(3_000);
    assertThat(world.events).contains("-failover-abort-slave-timeout master m 10.0.0.1 6379");
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave");
    world.events.clear();
    world.pass(21_000);
    assertThat(world.events)
        .as("and tries again later")
        .contains("+try-failover master m 10.0.0.1 6379");
  }

  @Test
  void shouldHonorParallelSyncs() {
    FakeServer third = world.server("10.0.0.4", 6379).follow(master);
    world.pass(11_000);
    replaceMaster();
    assertThat(world.ask("get-master-addr-by-name", "m").toString()).contains("10.0.0.3");
    first.isLinkUp = false;
    first.follow(second);
    world.pass(3_000);
    assertThat(world.events)
        .contains("+slave-reconf-inprog slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379");
    assertThat(third.heard).doesNotContain("SLAVEOF 10.0.0.3 6379");
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave,reconf_inprog");
    first.isLinkUp = true;
    world.pass(1_500);
    assertThat(third.heard).contains("SLAVEOF 10.0.0.3 6379");
  }

  @Test
  void shouldSkipAReplicaWhoseReconfigurationTimesOut() {
    replaceMaster();
    world.pass(9_000);
    assertThat(world.events).doesNotContain("+failover-end master m 10.0.0.1 6379");
    world.pass(2_000);
    assertThat(world.events)
        .contains(
            "-slave-reconf-sent-timeout slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379",
            "+switch-master m 10.0.0.1 6379 10.0.0.3 6379");
  }

  @Test
  void shouldStopWaitingForReplicasAtTheFailoverTimeout() {
    FakeServer third = world.server("10.0.0.4", 6379).follow(master);
    world.pass(11_000);
    replaceMaster();
    first.isLinkUp = false;
    first.follow(second);
    world.pass(21_000);
    assertThat(third.heard).contains("SLAVEOF 10.0.0.3 6379");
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
    world.pass(4_500);
    assertThat(world.events).contains("+switch-master m 10.0.0.1 6379 10.0.0.3 6379");
    first.lead();
    world.pass(2_000);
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
      many.peer("10.0.1.1", "m" + i).watch(true);
    }
    many.pass(3_000);
    for (int i = 0; i < 20; i++) {
      many.server("10.1.0." + i, 6379).stop();
    }
    many.pass(4_000);
    for (int i = 0; i < 20; i++) {
      many.server("10.2.0." + i, 6379).lead();
    }
    many.pass(2_000);
    assertThat(many.takeEvents("+switch-master")).hasSize(20);
  }

  @Test
  void aFailoverShouldSkipAStuckReplica() {
    second.more = "repl_stuck:1\r\nslave_priority:0\r\n";
    second.isLinkUp = false;
    master.stop();
    world.pass(3_000);
    assertThat(first.takeHeard("SLAVEOF")).containsExactly("SLAVEOF NO ONE");
    first.lead();
    world.pass(1_000);
    second.follow(first).isLinkUp = false;
    world.pass(2_000);
    assertThat(world.events).contains("+switch-master m 10.0.0.1 6379 10.0.0.2 6379");
  }
}
