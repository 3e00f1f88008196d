package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import org.junit.jupiter.api.Test;

/**
 * Tests that Sentinel does not promote a replica with stale data, even if its replication link is
 * up.
 */
class StaleReplicasTest {
  private static final String PROMOTION = "SLAVEOF NO ONE";

  private final FakeWorld world =
      FakeWorld.watching("monitor m 10.0.0.1 6379 1", "down-after-milliseconds m 3000");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer replica = world.server("10.0.0.2", 6379).follow(master);

  private static String fields(String lines) {
    return lines.replace(" ", "\r\n") + "\r\n";
  }

  private void reportAge(int seconds) {
    replica.extraInfo =
        fields(
            "master_data_stale:1 master_data_age_ms:"
                + seconds * 1000
                + " master_link_down_since_seconds:"
                + seconds);
  }

  private void masterReports(String line) {
    world.advance(3_000);
    master.replicas.clear();
    master.offset = 9_000;
    master.extraInfo = line + "\r\n";
  }

  private void loseMaster() {
    world.advance(12_000);
    master.stop();
    world.advance(8_000);
  }

  private void assertOnlyManualFailoverPromotes(String age) {
    assertThat(replica.received).doesNotContain(PROMOTION);
    assertThat(world.takeEvents("-stale-slave"))
        .singleElement()
        .asString()
        .contains(age, "SENTINEL FAILOVER");

    assertThat(world.call("failover", "m")).isEqualTo(Answers.OK);
    world.advance(2_000);
    assertThat(replica.received).contains(PROMOTION);
  }

  @Test
  void shouldNotPromoteAVeryStaleReplica() {
    reportAge(53);
    loseMaster();

    assertOnlyManualFailoverPromotes("53 s old");
  }

  @Test
  void shouldPromoteASlightlyStaleReplica() {
    reportAge(25);
    loseMaster();

    assertThat(replica.received).contains(PROMOTION);
  }

  @Test
  void shouldNotPromoteALaggingStockReplica() {
    masterReports("slave0:ip=10.0.0.2,port=6379,state=online,offset=1000,lag=0,lag_seconds=53");
    loseMaster();

    assertOnlyManualFailoverPromotes("53 s old");
  }

  @Test
  void shouldNotPromoteAStockReplicaAfterALongDisconnect() {
    masterReports("absent_replica0:ip=10.0.0.2,port=6379,offset=1000,absent_seconds=47");
    loseMaster();

    assertOnlyManualFailoverPromotes("47 s old");
  }

  @Test
  void shouldPromoteAStockReplicaThatHasCaughtUp() {
    masterReports("slave0:ip=10.0.0.2,port=6379,state=online,offset=1000,lag=0,lag_seconds=53");
    replica.offset = 9_000;
    loseMaster();

    assertThat(replica.received).contains(PROMOTION);
  }

  @Test
  void aManualFailoverShouldSkipStaleReplicas() {
    reportAge(25);
    world.advance(12_000);

    assertThat(world.call("failover", "m")).isInstanceOf(Reply.Failure.class);
    assertThat(world.takeEvents("-stale-slave")).singleElement().asString().contains("25 s old");
  }

  @Test
  void shouldPromoteAReplicaThatIsOverMaxmemoryOnlyIfTheMasterIsDown() {
    replica.extraInfo = fields("replica_write_obstacle:maxmemory");
    world.advance(12_000);
    assertThat(world.call("failover", "m")).isInstanceOf(Reply.Failure.class);

    loseMaster();
    assertThat(replica.received).contains(PROMOTION);
  }

  @Test
  void shouldAbortAFailoverIfTheMasterSaysTheReplicaIsNotReady() {
    master.reply("FAILOVER", new Reply.Failure("ERR FAILOVER target replica is not ready: …"));
    world.advance(3_000);

    world.call("failover", "m");
    world.advance(5_000);

    assertThat(replica.received).doesNotContain(PROMOTION);
    assertThat(world.takeEvents("-failover-abort-no-handover")).hasSize(1);
  }
}
