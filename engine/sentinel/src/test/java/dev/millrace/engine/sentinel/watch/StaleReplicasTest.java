package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    assertThat(world.call("failover", "m")).isEqualTo(SentinelQueries.OK);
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
    assertOnlyManualFailoverPromotes("56 s old");
  }

  @Test
  void shouldNotPromoteAStockReplicaAfterALongDisconnect() {
    masterReports("absent_replica0:ip=10.0.0.2,port=6379,offset=1000,absent_seconds=47");
    loseMaster();

    assertOnlyManualFailoverPromotes("50 s old");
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

  @Test
  void theTimeSinceTheMastersDeathShouldNotCountBeforeItIsDeclaredDown() {
    world.call("set", "m", "down-after-milliseconds", "60000");
    world.advance(12_000);
    master.stop();
    world.advance(20_000);
    reportAge(20);
    world.advance(11_000);
    assertThat(world.call("failover", "m")).isEqualTo(SentinelQueries.OK);
  }

  @ParameterizedTest
  @CsvSource({"62000, true", "4000, false"})
  void aPartitionedSentinelShouldLearnFromItsPeersWhenTheMasterDied(
      String silence, boolean isPromoted) {
    world.call("set", "m", "quorum", "2");
    FakeServer peer = world.peer("10.0.0.9", "m").actAsSentinel(false);
    world.advance(12_000);
    master.stop();
    world.advance(60_000);
    reportAge(60);
    world.advance(2_000);
    peer.actAsSentinel(true).masterFields =
        List.of("runid", master.runId, "config-epoch", "0", "last-ok-ping-reply", silence);
    world.advance(5_000);
    assertThat(replica.received.contains(PROMOTION)).isEqualTo(isPromoted);
  }

  @ParameterizedTest
  @CsvSource({"3600, 0, true", "3600, 40000, false", "2, 0, false"})
  void aReplicaThatNeverReachedTheNewMasterShouldBeJudgedByItsAgeUnlessItRestarted(
      int uptimeSeconds, int reignMillis, boolean isPromoted) {
    master.replicationId = "b".repeat(40);
    master.extraInfo = fields("master_replid2:" + replica.replicationId);
    replica.isLinkUp = false;
    replica.extraInfo =
        fields(
            "master_link_was_up:0 master_data_age_ms:9000 master_link_down_since_seconds:8 uptime_in_seconds:"
                + uptimeSeconds);
    world.advance(reignMillis);
    loseMaster();
    assertThat(replica.received.contains(PROMOTION)).isEqualTo(isPromoted);
  }

  @ParameterizedTest
  @CsvSource({"0, 8000, true", "40000, 8000, false", "0, 600000, false"})
  void aReplicaThatStillFollowsTheFormerMasterShouldBeAsOldAsTheFailover(
      int observedMillis, String peersMillis, boolean isPromoted) {
    FakeServer successor = world.server("10.0.0.3", 6379).follow(master);
    FakeServer peer = world.peer("10.0.0.9", "m").actAsSentinel(true);
    peer.masterFields =
        List.of(
            "runid",
            successor.runId,
            "config-epoch",
            "1",
            "last-ok-ping-reply",
            "4000",
            "role-reported-time",
            peersMillis);
    replica.extraInfo = fields("master_data_age_ms:100 uptime_in_seconds:3600");
    world.advance(12_000);
    successor.promote();
    successor.replicationId = "b".repeat(40);
    successor.extraInfo = fields("master_replid2:" + replica.replicationId);
    world.sentinel.hello("10.0.0.9,26379," + peer.runId + ",1,m,10.0.0.3,6379,1");
    world.advance(2_000 + observedMillis);
    assertThat(world.call("failover", "m"))
        .as("a planned failover")
        .isInstanceOf(Reply.Failure.class);
    successor.stop();
    world.advance(8_000);
    assertThat(replica.received.contains(PROMOTION)).isEqualTo(isPromoted);
    assertThat(master.received).doesNotContain(PROMOTION);
  }

  @ParameterizedTest
  @CsvSource({
    "slave_priority:100, true, true",
    "slave_priority:0 replica_priority_after_sync:100, false, true",
    "slave_priority:0 replica_priority_after_sync:0, false, false"
  })
  void aRestartedSentinelShouldPromoteAServerThatHasNotSyncedOnlyOnRequest(
      String priority, boolean isPromoted, boolean canBeForced) {
    FakeWorld restarted =
        FakeWorld.watching(
            "monitor m 10.0.0.1 6379 1",
            "down-after-milliseconds m 3000",
            "known-replica m 10.0.0.2 6379");
    FakeServer dead = restarted.server("10.0.0.1", 6379);
    FakeServer survivor = restarted.server("10.0.0.2", 6379).follow(dead);
    dead.stop();
    survivor.isLinkUp = false;
    survivor.extraInfo =
        fields("master_link_was_up:0 master_link_down_since_seconds:-1 " + priority);

    restarted.advance(10_000);
    assertThat(survivor.received.contains(PROMOTION)).isEqualTo(isPromoted);

    restarted.call("failover", "m");
    restarted.advance(3_000);
    assertThat(survivor.received.contains(PROMOTION)).isEqualTo(canBeForced);
  }

  @Test
  void aCatchUpShouldDelayNeitherCurrentReplicasNorTheSwitch() {
    FakeServer best = world.server("10.0.0.3", 6379).follow(master);
    FakeServer current = world.server("10.0.0.4", 6379).follow(master);
    replica.offset = 10;
    reportAge(53);
    loseMaster();
    best.promote();
    world.advance(2_000);
    assertThat(current.received).contains("SLAVEOF 10.0.0.3 6379");
    assertThat(replica.received).doesNotContain("SLAVEOF 10.0.0.3 6379");
    current.follow(best);
    replica.follow(best);
    world.advance(4_000);
    assertThat(world.takeEvents("+switch-master")).hasSize(1);
  }

  @Test
  void shouldNotPromoteAWipedReplicaEvenIfTheMasterLastReportedNoKeys() {
    world.advance(12_000);
    replica.replicationId = "c".repeat(40);
    replica.offset = 0;
    replica.isLinkUp = false;
    replica.extraInfo = "master_link_down_since_seconds:-1\r\n# Keyspace\r\n";
    loseMaster();
    assertOnlyManualFailoverPromotes("never synced");
  }
}
