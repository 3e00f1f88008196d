package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests SENTINEL FAILOVER of a live master, which uses the master's FAILOVER command when possible.
 */
class HandoverTest {
  private static final String FAILOVER_COMMAND = "FAILOVER TO 10.0.0.2 6379 TIMEOUT 2000";
  private static final String AT_MASTER = "master m 10.0.0.1 6379";

  private final FakeWorld world =
      FakeWorld.watching(
          "monitor m 10.0.0.1 6379 2", "down-after-milliseconds m 3000", "failover-timeout m 5000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer replica = world.server("10.0.0.2", 6379).follow(master);

  @BeforeEach
  void discover() {
    world.advance(3_000);
    world.events.clear();
    replica.received.clear();
  }

  @Test
  void aManualFailoverShouldSendTheFailoverCommandToTheMaster() {
    assertThat(world.call("failover", "m")).isEqualTo(SentinelQueries.OK);
    assertThat(world.call("failover", "m"))
        .isEqualTo(new Reply.Failure("INPROG Failover already in progress"));
    world.advance(1_500);
    assertThat(master.takeReceived("FAILOVER")).containsExactly(FAILOVER_COMMAND);
    assertThat(replica.takeReceived("MULTI")).isEmpty();
    assertThat(world.field("failover-state", "master", "m")).isEqualTo("wait_promotion");
    assertThat(world.field("flags", "master", "m"))
        .isEqualTo("master,failover_in_progress,force_failover");
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave,promoted");

    master.replicas.clear();
    master.follow(replica);
    replica.promote();
    world.advance(500);
    assertThat(master.received)
        .as("its clients ask again, and it follows already")
        .containsSubsequence(
            "MULTI", "CONFIG REWRITE", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub", "EXEC")
        .noneMatch(command -> command.startsWith("SLAVEOF"));
    assertThat(replica.received).contains("CLIENT KILL TYPE normal");
    world.advance(30_000);
    assertThat(world.events)
        .contains("+switch-master m 10.0.0.1 6379 10.0.0.2 6379")
        .noneMatch(event -> event.startsWith("+convert-to-slave"));
    assertThat(master.received).noneMatch(command -> command.startsWith("SLAVEOF"));
  }

  @Test
  void shouldPromoteTheReplicaDirectlyIfTheMasterRejectsFailover() {
    master.reply("FAILOVER", new Reply.Failure("ERR unknown command 'FAILOVER'"));
    world.call("failover", "m");
    world.advance(1_500);
    assertThat(replica.received).contains("SLAVEOF NO ONE");
    assertThat(world.events)
        .contains("-handover " + AT_MASTER + " #ERR unknown command 'FAILOVER'");
    replica.promote();
    world.advance(300);
    assertThat(master.received).as("it still takes writes").contains("SLAVEOF 10.0.0.2 6379");
    assertThat(world.events).contains("+convert-to-slave " + AT_MASTER);
  }

  @Test
  void shouldPromoteTheReplicaDirectlyIfTheMasterDoesNotReply() {
    master.replyOverrides.put("FAILOVER", words -> null);
    world.call("failover", "m");
    world.advance(5_000);
    assertThat(replica.received).contains("SLAVEOF NO ONE");
    assertThat(world.events).contains("-handover " + AT_MASTER + " #no answer");
  }

  @Test
  void shouldAbortIfTheHandoverTimesOut() {
    world.call("failover", "m");
    world.advance(12_000);
    assertThat(master.takeReceived("FAILOVER")).containsExactly(FAILOVER_COMMAND, "FAILOVER ABORT");
    assertThat(replica.received).doesNotContain("SLAVEOF NO ONE");
    assertThat(world.events)
        .containsSubsequence(
            "-handover "
                + AT_MASTER
                + " #the replica did not become the master in time; the master's server log has the cause",
            "-failover-abort-slave-timeout " + AT_MASTER);
    assertThat(world.field("flags", "master", "m")).isEqualTo("master");
  }

  @Test
  void shouldPromoteTheReplicaDirectlyIfTheMasterDiesDuringTheHandover() {
    world.call("failover", "m");
    world.advance(1_500);
    master.stop();
    world.advance(5_000);
    assertThat(replica.received).contains("SLAVEOF NO ONE");
  }

  @Test
  void shouldNotSendFailoverToAMasterThatIsDown() {
    master.stop();
    world.advance(5_000);
    world.call("failover", "m");
    world.advance(1_500);
    assertThat(master.received).doesNotContain(FAILOVER_COMMAND);
    assertThat(replica.received).contains("SLAVEOF NO ONE");
  }

  @Test
  void shouldRefuseFailoverWithoutAPromotableReplica() {
    replica.stop();
    world.advance(500);
    assertThat(world.call("failover", "m"))
        .isEqualTo(new Reply.Failure("NOGOODSLAVE No suitable replica to promote"));
  }
}
