package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the discovery, reconfiguration and deduplication of replicas. */
class ReplicasTest {
  private static final String AT_MASTER = " @ m 10.0.0.1 6379";
  private static final String REPLICA = " slave 10.0.0.2:6379 10.0.0.2 6379" + AT_MASTER;

  private final FakeWorld world =
      FakeWorld.watching("monitor m 10.0.0.1 6379 2", "failover-timeout m 30000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer replica = world.server("10.0.0.2", 6379).follow(master);

  @BeforeEach
  void discover() {
    world.advance(3_000);
    replica.received.clear();
    world.events.clear();
  }

  @Test
  void shouldDemoteAReplicaThatReportsTheMasterRole() {
    replica.promote();
    world.advance(15_000);
    assertThat(replica.received).noneMatch(command -> command.startsWith("SLAVEOF"));
    world.advance(10_000);
    assertThat(replica.received).contains("SLAVEOF 10.0.0.1 6379");
    assertThat(world.events)
        .containsExactly(
            "-role-change" + REPLICA + " new reported role is master",
            "+convert-to-slave" + REPLICA);
  }

  @Test
  void shouldLearnAtOnceThatADemotedServerIsAReplicaAgain() {
    replica.replyOverrides.put(
        "SLAVEOF",
        arguments -> {
          replica.masterHost = arguments.get(1);
          return new Reply.Status("OK");
        });
    replica.promote();
    world.advance(20_000);

    assertThat(world.events).containsOnlyOnce("+convert-to-slave" + REPLICA);
    assertThat(world.field("role-reported", "replicas", "m")).isEqualTo("slave");
  }

  @Test
  void shouldReconfigureAReplicaWithTheWrongMaster() {
    replica.masterHost = "10.0.0.7";
    world.advance(25_000);
    assertThat(world.events).isEmpty();
    world.advance(20_000);
    assertThat(replica.received).contains("SLAVEOF 10.0.0.1 6379");
    assertThat(world.events).contains("+fix-slave-config" + REPLICA);
  }

  @Test
  void shouldNotReconfigureReplicasWhileTheMasterIsUnhealthy() {
    master.isSilent = true;
    replica.promote();
    world.advance(60_000);
    assertThat(replica.received).noneMatch(command -> command.startsWith("SLAVEOF"));
  }

  @Test
  void shouldDeduplicateAReplicaThatChangedItsAddress() {
    FakeServer moved = world.server("10.0.0.9", 6379).follow(master);
    moved.runId = replica.runId;
    replica.stop();
    world.advance(12_000);
    assertThat(world.events).contains("-dup-slave" + REPLICA + " #same server as another address");
    world.advance(30_000);
    assertThat(world.field("num-slaves", "master", "m"))
        .as("the master still lists the old address")
        .isEqualTo("1");
    assertThat(world.field("ip", "replicas", "m")).isEqualTo("10.0.0.9");
    master.replicas.remove(replica);
    world.advance(12_000);
    replica.isUp = true;
    replica.runId = "c".repeat(40);
    replica.follow(master);
    world.advance(12_000);
    assertThat(world.field("num-slaves", "master", "m")).as("another is there").isEqualTo("2");
  }

  @Test
  void shouldNotMistakeTheMasterForAReplica() {
    FakeServer sameMaster = world.server("127.0.0.1", 6379);
    sameMaster.runId = master.runId;
    master.replicas.add(sameMaster);
    world.advance(30_000);
    assertThat(world.field("num-slaves", "master", "m")).isEqualTo("1");
    assertThat(sameMaster.received).noneMatch(command -> command.startsWith("SLAVEOF"));
  }

  @Test
  void shouldFindAnOldMasterAtItsNewAddress() {
    String peer = "1".repeat(40);
    world.sentinel.hello("10.0.1.1,26379," + peer + ",1,m,10.0.0.2,6379,1");
    master.stop();
    replica.promote();
    world.advance(2_000);
    assertThat(world.field("ip", "replicas", "m")).isEqualTo("10.0.0.1");
    FakeServer moved = world.server("10.0.0.8", 6379).follow(replica);
    moved.runId = master.runId;
    world.advance(12_000);
    assertThat(world.field("ip", "replicas", "m")).isEqualTo("10.0.0.8");
    assertThat(world.field("num-slaves", "master", "m")).isEqualTo("1");
  }

  @Test
  void shouldHideAReplicaFromClientsIfReplicaAnnouncedIsOff() {
    replica.extraInfo = "replica_announced:0\r\n";
    world.advance(12_000);
    assertThat(world.call("replicas", "m")).isEqualTo(new Reply.Items(List.of()));
    assertThat(world.field("num-slaves", "master", "m")).isEqualTo("1");
  }

  @Test
  void shouldParseTheLegacyInfoFormatForReplicas() {
    InfoReport report =
        InfoReport.read(
            "role:master\r\nslave0:10.0.0.7,6380,online\r\nslave1:x\r\n", InfoReport.NONE);
    assertThat(report.replicas()).containsExactly(new InfoReport.Listed("10.0.0.7", 6380, 0));
  }
}
