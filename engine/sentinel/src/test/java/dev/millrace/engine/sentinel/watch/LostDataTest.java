package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that Sentinel replaces a master that restarted without its data, before a full sync can
 * empty the replicas.
 */
class LostDataTest {
  private static final String LOST = "+master-lost-data master m 10.0.0.1 6379";
  private static final String SAVES = "repl_keep_replaced_datasets:3";
  private static final String SDOWN = "+sdown master m 10.0.0.1 6379";

  private final FakeWorld world =
      FakeWorld.watching(
          "monitor m 10.0.0.1 6379 1", "failover-timeout m 20000", "notification-script m /notify");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer emptied = world.server("10.0.0.2", 6379).follow(master);
  private final FakeServer full = world.server("10.0.0.3", 6379).follow(master);

  @BeforeEach
  void discover() {
    world.advance(3_000);
    world.events.clear();
  }

  /** Restarts the master with a new replication ID. */
  private void restartMaster(String replicationId, long offset) {
    master.stop();
    master.isUp = true;
    master.runId = "b".repeat(40);
    master.replicationId = replicationId;
    master.offset = offset;
  }

  @Test
  void shouldPromoteAnIntactReplicaIfTheMasterRestartsEmpty() {
    emptied.replicationId = "b".repeat(40);
    emptied.offset = 5_000;
    restartMaster("b".repeat(40), 0);
    world.advance(2_000);
    assertThat(world.events)
        .containsSubsequence(LOST, SDOWN, "+odown master m 10.0.0.1 6379 #quorum 1/1");
    assertThat(full.received).contains("SLAVEOF NO ONE");
    assertThat(world.programs)
        .anyMatch(program -> program.arguments().get(1).equals("+master-lost-data"));
  }

  /**
   * Stops the master to trigger a failover, and restarts it later with a new replication ID and a
   * single key. Returns whether Sentinel turns the restarted server into a replica.
   *
   * @param fields extra INFO fields that the restarted server reports
   */
  private boolean rejoinsAfterAFailover(long millisLater, String fields) {
    emptied.stop();
    full.replyOverrides.put(
        "SLAVEOF",
        _ -> {
          full.promote();
          return new Reply.Status("OK");
        });
    master.stop();
    world.advance(millisLater);
    restartMaster("b".repeat(40), 50);
    master.replicas.clear();
    String lines = "millrace_version:1 aof_enabled:1 rdb_last_load_keys_loaded:0 " + fields + " ";
    for (int second = 0; second < 90; second++) {
      master.extraInfo =
          (lines + "uptime_in_seconds:" + second + " ").replace(" ", "\r\n")
              + "# Keyspace\r\ndb0:keys=1,expires=0\r\n";
      world.advance(1_000);
    }
    assertThat(world.field("ip", "master", "m")).isEqualTo(full.ip);
    return master.received.stream().anyMatch(command -> command.startsWith("SLAVEOF 10."));
  }

  @Test
  void shouldDemoteAMasterThatRestartedEmptyDuringFailover() {
    assertThat(rejoinsAfterAFailover(33_000, "master_replids_known:1 " + SAVES)).isTrue();
  }

  @Test
  void shouldNotDemoteARestartedMasterIfItsNewWritesWouldBeLost() {
    assertThat(rejoinsAfterAFailover(33_000, "master_replids_known:1")).isFalse();
  }

  @Test
  void shouldFailOverWhenTheMasterHasUnrelatedData() {
    full.extraInfo = "# Keyspace\r\ndb0:keys=100,expires=0\r\n";
    full.replyOverrides.put(
        "SLAVEOF",
        _ -> {
          full.promote();
          return new Reply.Status("OK");
        });
    emptied.stop();
    world.advance(10_000);
    master.extraInfo =
        "aof_enabled:0\r\nrdb_last_load_keys_loaded:0\r\n# Keyspace\r\ndb0:keys=500\r\n";
    restartMaster("b".repeat(40), 5_000);
    master.replicas.clear();
    world.advance(90_000);

    assertThat(world.field("ip", "master", "m")).isEqualTo(full.ip);
    assertThat(master.received).noneMatch(command -> command.startsWith("SLAVEOF"));
    assertThat(world.takeEvents("+unrelated-server")).hasSize(1);
  }

  @Test
  void shouldNotDemoteAServerWithUnrelatedData() {
    assertThat(rejoinsAfterAFailover(33_000, "master_replids_known:2 " + SAVES)).isFalse();
  }

  @Test
  void anOldMasterWithNewDataShouldNotBeDemotedIfItStartsLongAfterAFailover() {
    assertThat(rejoinsAfterAFailover(90_000, "master_replids_known:1 " + SAVES)).isFalse();
  }

  @Test
  void shouldNotFailOverIfTheMasterRestartsWithItsReplicationHistoryIntact() {
    master.extraInfo = "master_replid2:" + "a".repeat(40) + "\r\nsecond_repl_offset:1001\r\n";
    restartMaster("b".repeat(40), 1_000);
    world.advance(20_000);
    assertThat(world.events).containsExactly("+reboot master m 10.0.0.1 6379");
  }

  @Test
  void shouldNotFailOverIfTheMasterRestartsWithAboutAsManyKeysAsItsReplicas() {
    String keys = "# Keyspace\r\ndb0:keys=700,expires=0,avg_ttl=0\r\ndb3:keys=200,expires=0\r\n";
    full.extraInfo = keys;
    emptied.extraInfo = keys;
    world.advance(10_000);
    master.extraInfo = "# Keyspace\r\ndb0:keys=890,expires=0,avg_ttl=0\r\n";
    restartMaster("b".repeat(40), 0);
    world.advance(20_000);
    assertThat(world.events).containsExactly("+reboot master m 10.0.0.1 6379");
  }

  @Test
  void shouldNotTakeKeysThatTheMasterDeletedBeforeItsRestartForLostData() {
    full.extraInfo = "# Keyspace\r\ndb0:keys=3000\r\n";
    emptied.extraInfo = full.extraInfo;
    master.extraInfo = "aof_enabled:1\r\n# Keyspace\r\ndb0:keys=1000\r\n";
    master.offset = full.offset + 500;
    world.advance(11_000);

    restartMaster("b".repeat(40), 0);
    world.advance(20_000);

    assertThat(world.events).contains("+reboot master m 10.0.0.1 6379").doesNotContain(LOST);
  }

  @Test
  void shouldFailOverIfTheLostKeysWereWrittenAfterTheMastersLastReport() {
    master.extraInfo = "aof_enabled:1\r\n# Keyspace\r\n";
    full.extraInfo = "# Keyspace\r\ndb0:keys=1000\r\n";
    emptied.extraInfo = full.extraInfo;
    full.offset = master.offset + 500;
    world.advance(11_000);

    restartMaster("b".repeat(40), 0);
    world.advance(2_000);

    assertThat(world.events).contains(LOST);
  }

  /** Makes the master report these IDs and the offsets up to which they are valid, newest first. */
  private void reportEarlierIds(String former, long formerEnd, String oldest, long oldestEnd) {
    master.extraInfo =
        "millrace_version:1 master_replids_known:3 master_replid2:%s second_repl_offset:%d "
                .formatted(former, formerEnd + 1)
                .replace(" ", "\r\n")
            + "# Keyspace\r\ndb0:keys=1000\r\n";
    master.reply(
        "MILLRACE",
        new Reply.Items(
            List.of(
                new Reply.Text(former),
                new Reply.Number(formerEnd),
                new Reply.Text(oldest),
                new Reply.Number(oldestEnd))));
  }

  @Test
  void shouldNotFailOverIfAnEarlierIdShowsThatTheMasterHasTheReplicasWrites() {
    full.extraInfo = "# Keyspace\r\ndb0:keys=3000\r\n";
    master.extraInfo = full.extraInfo;
    emptied.extraInfo = full.extraInfo;
    world.advance(11_000);

    reportEarlierIds("c".repeat(40), 9_000, "a".repeat(40), full.offset);
    restartMaster("b".repeat(40), 9_000);
    world.advance(20_000);

    assertThat(world.events).contains("+reboot master m 10.0.0.1 6379").doesNotContain(LOST);
  }

  @Test
  void shouldReplaceAServerThatSharesOnlyAnAncestorWithTheReplicas() {
    full.extraInfo = "# Keyspace\r\ndb0:keys=1000\r\n";
    emptied.extraInfo = full.extraInfo;
    world.advance(11_000);

    reportEarlierIds("c".repeat(40), 9_000, "a".repeat(40), full.offset / 2);
    restartMaster("b".repeat(40), 9_000);
    world.advance(2_000);

    assertThat(world.events).contains(LOST);
  }

  @Test
  void shouldReplaceAMasterThatHasLoadedTheSameDumpAsAtItsPreviousStart() {
    String loaded =
        "master_replid2:%s second_repl_offset:101 ".formatted("d".repeat(40)).replace(" ", "\r\n")
            + "# Keyspace\r\ndb0:keys=1000\r\n";
    List.of(master, full, emptied).forEach(server -> server.extraInfo = loaded);
    world.advance(11_000);
    restartMaster("b".repeat(40), 100);
    world.advance(2_000);

    assertThat(world.events).contains(LOST);
  }

  /** Restarts the master from offset 500 of the replicas' 1,000, with as many keys. */
  private void restoreOlderData(int changes) {
    String keys = "# Keyspace\r\ndb0:keys=1000\r\n";
    full.extraInfo += keys;
    emptied.extraInfo += keys;
    master.extraInfo = olderData(changes) + keys;
    restartMaster("b".repeat(40), 5_000);
  }

  private static String olderData(int changes) {
    return "master_replid2:%s second_repl_offset:501 changes_since_load:%d "
        .formatted("a".repeat(40), changes)
        .replace(" ", "\r\n");
  }

  @Test
  void l5_shouldReplaceAMasterWithOlderDataByAReplicaThatHasTheLostWrites() {
    emptied.offset = 400;
    emptied.extraInfo = "slave_priority:1\r\n";
    restoreOlderData(0);
    world.advance(3_000);

    assertThat(world.events).contains(LOST);
    assertThat(full.received).contains("SLAVEOF NO ONE");
  }

  @Test
  void shouldKeepAMasterWithOlderDataThatHasAcceptedAWriteHoweverFewKeysItHas() {
    restoreOlderData(1);
    master.extraInfo = olderData(1) + "# Keyspace\r\ndb0:keys=1\r\n";
    world.advance(20_000);

    assertThat(world.events).containsExactly("+reboot master m 10.0.0.1 6379");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "slave_priority:0",
        "master_link_down_since_seconds:9999",
        "replica_last_write_offset:500",
        "master_link_was_up:0",
        "master_link_down_since_seconds:-1"
      })
  void shouldKeepAMasterWithOlderDataIfTheReplicasAreUnfitHaveOnlyPingsOrHaveRestarted(
      String field) {
    full.extraInfo = field + "\r\n";
    emptied.extraInfo = full.extraInfo;
    restoreOlderData(0);
    world.advance(20_000);

    assertThat(world.events).containsExactly("+reboot master m 10.0.0.1 6379");
  }

  @Test
  void aWriteShouldCallOffTheReplacementOfAMasterWithOlderDataOnlyAfterTenSeconds() {
    world.call("set", "m", "quorum", "2");
    restoreOlderData(0);
    world.advance(3_000);
    master.extraInfo = olderData(1);
    world.advance(6_000);
    assertThat(world.events).contains(SDOWN).doesNotContain("-sdown master m 10.0.0.1 6379");

    world.advance(5_000);
    assertThat(world.events).contains("-sdown master m 10.0.0.1 6379");
  }

  @Test
  void theAllowEmptyMasterOptionShouldKeepAMasterThatWasRestoredOnPurpose() {
    world.call("set", "m", "allow-empty-master", "yes");
    restoreOlderData(0);
    world.advance(20_000);

    assertThat(world.events).doesNotContain(LOST);
  }

  @Test
  void shouldWaitUntilTheMasterHasLoadedItsData() {
    master.extraInfo = "loading:1\r\n";
    restartMaster("b".repeat(40), 0);
    world.advance(5_000);
    assertThat(world.events).doesNotContain(LOST);
    master.extraInfo = "loading:0\r\n";
    world.advance(2_000);
    assertThat(world.events).contains(LOST);
  }

  @Test
  void theAllowEmptyMasterOptionShouldPreventAFailoverAfterDataLoss() {
    assertThat(world.call("set", "m", "allow-empty-master", "yes")).isEqualTo(SentinelQueries.OK);
    world.events.clear();
    restartMaster("b".repeat(40), 0);
    world.advance(20_000);
    assertThat(world.events).containsExactly("+reboot master m 10.0.0.1 6379");
  }

  @Test
  void shouldAcceptTheEmptyMasterOnceNoReplicaHasTheOldData() {
    world.call("set", "m", "quorum", "2");
    restartMaster("b".repeat(40), 0);
    world.advance(2_000);
    assertThat(world.events).contains(LOST, SDOWN);
    emptied.replicationId = "b".repeat(40);
    full.replicationId = "b".repeat(40);
    world.advance(3_000);
    assertThat(world.events).contains("-sdown master m 10.0.0.1 6379");
  }

  @Test
  void anEmptyMasterShouldLeaveSdownIfSentinelsReachNoQuorumInTime() {
    world.call("set", "m", "quorum", "2");
    restartMaster("b".repeat(40), 0);
    world.advance(19_000);
    assertThat(world.events).contains(SDOWN).doesNotContain("-sdown master m 10.0.0.1 6379");
    world.advance(3_000);
    assertThat(world.events).contains("-sdown master m 10.0.0.1 6379");
  }

  @Test
  void shouldEnableEmptyMasterProtectionOnlyOnMillraceReplicas() {
    full.extraInfo = "millrace_version:0.1.0\r\n";
    world.advance(10_000);
    assertThat(full.received).contains("MILLRACE GUARD 20000");
    assertThat(emptied.received).noneMatch(command -> command.startsWith("MILLRACE"));

    world.call("set", "m", "allow-empty-master", "yes");
    world.advance(10_000);
    assertThat(full.received).contains("MILLRACE GUARD 0");
  }

  @Test
  void shouldNotReportDataLossIfARedisMasterRestartsAsMillrace() {
    String keys = "# Keyspace\r\ndb0:keys=700,expires=0\r\n";
    full.extraInfo = keys;
    emptied.extraInfo = keys;
    world.advance(10_000);
    master.extraInfo =
        "millrace_version:1\r\naof_enabled:1\r\nrdb_last_load_keys_loaded:0\r\n" + keys;
    restartMaster("b".repeat(40), 0);
    world.advance(20_000);

    assertThat(world.events).doesNotContain(LOST);
  }
}
