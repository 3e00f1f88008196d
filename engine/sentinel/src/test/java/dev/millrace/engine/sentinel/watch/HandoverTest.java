package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests SENTINEL FAILOVER of a live master, which uses the master's FAILOVER command when possible.
 */
class HandoverTest {
  private static final String FAILOVER_COMMAND = "FAILOVER TO 10.0.0.2 6379 TIMEOUT 5000";
  private static final String AT_MASTER = "master m 10.0.0.1 6379";

  private final FakeWorld world =
      FakeWorld.watching(
          "monitor m 10.0.0.1 6379 2", "down-after-milliseconds m 3000", "failover-timeout m 5000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer replica = world.server("10.0.0.2", 6379).follow(master);

  @BeforeEach
  void discover() {
    world.pass(3_000);
    world.events.clear();
    replica.heard.clear();
  }

  @Test
  void aManualFailoverShouldSendTheFailoverCommandToTheMaster() {
    assertThat(world.ask("failover", "m")).isEqualTo(Answers.OK);
    assertThat(world.ask("failover", "m"))
        .isEqualTo(new Reply.Failure("INPROG Failover already in progress"));
    world.pass(1_500);
    assertThat(master.takeHeard("FAILOVER")).containsExactly(FAILOVER_COMMAND);
    assertThat(replica.takeHeard("MULTI")).isEmpty();
    assertThat(world.field("failover-state", "master", "m")).isEqualTo("wait_promotion");
    assertThat(world.field("flags", "master", "m"))
        .isEqualTo("master,failover_in_progress,force_failover");
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave,promoted");

    master.replicas.clear();
    master.follow(replica);
    replica.lead();
    world.pass(500);
    assertThat(master.heard)
        .as("its clients ask again, and it follows already")
        .containsSubsequence(
            "MULTI", "CONFIG REWRITE", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub", "EXEC")
        .noneMatch(command -> command.startsWith("SLAVEOF"));
    assertThat(replica.heard).contains("CLIENT KILL TYPE normal");
    world.pass(30_000);
    assertThat(world.events)
        .contains("+switch-master m 10.0.0.1 6379 10.0.0.2 6379")
        .noneMatch(event -> event.startsWith("+convert-to-slave"));
    assertThat(master.heard).noneMatch(command -> command.startsWith("SLAVEOF"));
  }

  @Test
  void shouldPromoteTheReplicaDirectlyIfTheMasterRejectsFailover() {
    master.answer("FAILOVER", new Reply.Failure("ERR unknown command 'FAILOVER'"));
    world.ask("failover", "m");
    world.pass(1_500);
    assertThat(replica.heard).contains("SLAVEOF NO ONE");
    assertThat(world.events)
        .contains("-handover " + AT_MASTER + " #ERR unknown command 'FAILOVER'");
    replica.lead();
    world.pass(300);
    assertThat(master.heard).as("it still takes writes").contains("SLAVEOF 10.0.0.2 6379");
    assertThat(world.events).contains("+convert-to-slave " + AT_MASTER);
  }

  @Test
  void shouldPromoteTheReplicaDirectlyIfTheMasterDoesNotReply() {
    master.answers.put("FAILOVER", words -> null);
    world.ask("failover", "m");
    world.pass(5_000);
    assertThat(replica.heard).contains("SLAVEOF NO ONE");
    assertThat(world.events).contains("-handover " + AT_MASTER + " #no answer");
  }

  @Test
  void shouldAbortIfTheHandoverTimesOut() {
    world.ask("failover", "m");
    world.pass(12_000);
    assertThat(master.takeHeard("FAILOVER")).containsExactly(FAILOVER_COMMAND, "FAILOVER ABORT");
    assertThat(replica.heard).doesNotContain("SLAVEOF NO ONE");
    assertThat(world.events)
        .containsSubsequence(
            "-handover " + AT_MASTER + " #the replica did not become the master in time",
            "-failover-abort-slave-timeout " + AT_MASTER);
    assertThat(world.field("flags", "master", "m")).isEqualTo("master");
  }

  @Test
  void shouldPromoteTheReplicaDirectlyIfTheMasterDiesDuringTheHandover() {
    world.ask("failover", "m");
    world.pass(1_500);
    master.stop();
    world.pass(5_000);
    assertThat(replica.heard).contains("SLAVEOF NO ONE");
  }

  @Test
  void shouldNotSendFailoverToAMasterThatIsDown() {
    master.stop();
    world.pass(5_000);
    world.ask("failover", "m");
    world.pass(1_500);
    assertThat(master.heard).doesNotContain(FAILOVER_COMMAND);
    assertThat(replica.heard).contains("SLAVEOF NO ONE");
  }

  @Test
  void shouldRefuseFailoverWithoutAPromotableReplica() {
    replica.stop();
    world.pass(500);
    assertThat(world.ask("failover", "m"))
        .isEqualTo(new Reply.Failure("NOGOODSLAVE No suitable replica to promote"));
  }
}
