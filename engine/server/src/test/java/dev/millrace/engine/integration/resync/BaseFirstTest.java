package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.integration.resync.BaseFirstOutage.offsetOf;
import static dev.millrace.engine.integration.resync.BaseFirstOutage.state;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that is far behind loads its master's base, and then fetches what it has missed. */
@Tag("slow")
class BaseFirstTest {
  @Simulated
  @Test
  void l3_aSlowReaderOfTheReplicasAofCostsNoHistory() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SegmentedLog log = outage.replica.insight().storage().store().aof().current();
    try (Pin pin = requireNonNull(log).pinForReader(0)) {
      assertThat(pin).isNotNull();
      outage.replica.follow(outage.master);

      outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    }
  }

  @Simulated
  @Test
  void l2_theBaseReplacesTheExecutionAndTheAofEndsWithoutAGap() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer replica = outage.replica;
    replica.client().text("CONFIG", "RESETSTAT");
    replica.client().text("SAVE");
    replica.follow(outage.master);

    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(replica.client().text("INFO", "commandstats")).doesNotContain("cmdstat_set:");
    assertThat(replica.client().text("FCALL_RO", "seven", 0)).isEqualTo("7");
    assertThat(replica.infoNumber("persistence", "rdb_changes_since_last_save"))
        .isGreaterThanOrEqualTo(Long.parseLong(replica.client().text("DBSIZE")));
    assertThat(replica.logDirectory().resolve("base-" + outage.baseAt + ".rdb")).exists();
    eventually(() ->
        outage
            .master
            .client()
            .text("MILLRACE", "RESYNCS", 1)
            .contains("skipped-bytes, " + (outage.baseAt - outage.leftAt)));

    assertThat(outage.master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    assertThat(outage.master.log())
        .contains("with the base first, because it has repl-skip-replay always");

    replica.kill();
    replica.restart(outage.master.replicaOf());
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void theReplicaIsCurrentAndPromotableLongBeforeItsHistoryIsComplete() {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.beginToFetch();
    outage.master.client().text("INCR", "counter");
    outage.replica.awaitEqual(outage.master);
    sleepMillis(3000);

    assertThat(outage.replica.info("replication"))
        .containsEntry("repl_skip_state", "fetching")
        .containsEntry("slave_priority", "100")
        .containsEntry("log_oldest_restorable_offset", "0");
    assertThat(outage.replica.infoNumber("replication", "repl_skip_left_bytes"))
        .isBetween(1L, outage.baseAt - outage.leftAt);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
  }

  @Simulated
  @Test
  void aCompressedLinkCarriesTheGapCompressed() {
    BaseFirstOutage outage = new BaseFirstOutage("repl-compression zstd");
    long before = outage.replica.infoNumber("stats", "total_net_repl_input_bytes");
    outage.replica.follow(outage.master);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(outage.replica.infoNumber("stats", "total_net_repl_input_bytes") - before)
        .isLessThan((outage.baseAt - outage.leftAt) / 4);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"no", "always"})
  void l1_aChainedReplicaWaitsForTheGapAndNeedsNoFullSync(String skipReplay) {
    SimulatedServer chained =
        SimulatedServer.start("repl-skip-replay " + skipReplay, "repl-timeout 5");
    BaseFirstOutage outage =
        new BaseFirstOutage(
            List.of("repl-ping-replica-period 1"),
            before -> {
              chained.follow(before.replica);
              chained.awaitOffset(before.master);
            });
    outage.beginToFetch();

    chained.awaitEqual(outage.master);
    eventually(() -> state(chained).equals("none"));
    assertThat(outage.replica.infoNumber("stats", "sync_full")).isEqualTo(1);
    assertThat(outage.replica.log())
        .contains("waits for offset")
        .doesNotContain("need a full sync");
    assertThat(chained.log()).doesNotContain("Timeout");
  }

  @Simulated
  @Test
  void aPromotionEndsTheWaitOfAChainedReplicaWithAFullSync() {
    SimulatedServer chained = SimulatedServer.start();
    BaseFirstOutage outage =
        new BaseFirstOutage(List.of(), before -> chained.follow(before.replica));
    outage.beginToFetch();
    eventually(() -> outage.replica.log().contains("waits for offset"));

    outage.replica.client().text("REPLICAOF", "NO", "ONE");
    chained.awaitEqual(outage.replica);
    assertThat(outage.replica.infoNumber("stats", "sync_full")).isEqualTo(2);
  }

  @Simulated
  @Test
  void l5_whileTheBaseLoadsTheReplicaServesAndReportsItsOldDataset() {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.beginToLoad();
    sleepMillis(1500);
    assertThat(outage.replica.client().text("GET", "old")).isEqualTo("1");
    assertThat(outage.replica.info("replication"))
        .containsEntry("repl_skip_state", "loading")
        .containsEntry("slave_repl_offset", "" + outage.leftAt)
        .containsEntry("master_repl_offset", "" + outage.leftAt);
  }

  @Simulated
  @Test
  void aPromotionDuringTheLoadKeepsTheOldDatasetAndItsHistory() {
    BaseFirstOutage outage = new BaseFirstOutage();
    String id = outage.master.infoField("replication", "master_replid");
    outage.beginToLoad();
    assertThat(outage.replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    sleepMillis(5000);
    assertThat(outage.replica.client().text("GET", "old")).isEqualTo("1");
    assertThat(outage.replica.infoField("replication", "master_replid2")).isEqualTo(id);
  }

  @Simulated
  @Test
  void aPromotionInTheMiddleOfTheSwapIsRefusedAndCostsNoFile() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer replica = outage.replica;
    replica.disk.device().delayFsyncs(Duration.ofMillis(500));
    replica.beginToFollow(outage.master.address());
    eventually(() -> Files.exists(replica.logDirectory().resolve("gap-" + outage.leftAt)));

    assertThat(replica.client().wire("REPLICAOF", "NO", "ONE")).startsWith("-LOADING");
    assertThat(replica.client().text("GET", "old")).isEqualTo("1");
    replica.disk.device().repair();
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
  }

  @Simulated
  @Test
  void aPromotionDuringTheFetchKeepsAllWritesAndTheFormerMasterRollsBackToIt() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer promoted = outage.replica;
    outage.beginToFetch();
    assertThat(promoted.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    assertThat(promoted.digest()).isEqualTo(outage.master.digest());
    outage.master.client().text("SET", "discarded", 1);
    promoted.client().text("SET", "new", 1);

    outage.master.follow(promoted);
    outage.master.awaitEqual(promoted);
    assertThat(promoted.infoNumber("stats", "sync_full")).isZero();
    promoted.stop();
    promoted.restart();
    assertThat(promoted.infoNumber("replication", "log_oldest_restorable_offset")).isZero();
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestartDuringTheFetchNeedsNothingFromTheGapAndGoesOn(boolean isKilled) {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.beginToFetch();
    sleepMillis(6000);
    if (isKilled) {
      outage.replica.kill();
    } else {
      outage.replica.stop();
    }
    outage.replica.restart("replicaof " + SimulatedServer.NOWHERE + " 6379");
    assertThat(outage.replica.digest()).isEqualTo(outage.master.digest());
    assertThat(state(outage.replica)).isEqualTo("fetching");

    outage.replica.follow(outage.master);
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void l3_theMasterKeepsTheGapThroughABrokenLinkAndARestartButNoLonger() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer master = outage.master;
    outage.beginToFetch();
    master.client().text("CONFIG", "SET", "aof-retention-size", "64kb");
    sleepMillis(2000);
    outage.replica.routeTo(master).reset();
    sleepMillis(3000);
    master.stop();
    master.restart("aof-retention-size 64kb");

    eventually(() -> state(outage.replica).equals("none"));
    assertThat(outage.replica.infoNumber("replication", "log_first_byte_offset")).isEqualTo(1);
    eventually(() -> master.infoNumber("replication", "log_first_byte_offset") > outage.leftAt + 1);
  }

  @Simulated
  @Test
  void aMasterWithoutTheGapLeavesTheFormerFilesAndTheReplicaSaysSo() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer other = SimulatedServer.start();
    outage.beginToFetch();
    other.follow(outage.master);
    other.awaitOffset(outage.master);
    outage.master.kill();
    other.client().text("REPLICAOF", "NO", "ONE");
    outage.replica.follow(other);

    eventually(() -> state(outage.replica).equals("incomplete"));
    assertThat(outage.replica.info("replication"))
        .containsEntry("repl_skip_reason", "the master's AOF does not hold it")
        .containsEntry("log_oldest_restorable_offset", "0");
    outage.replica.awaitEqual(other);
    assertThat(other.infoNumber("stats", "sync_full")).isZero();
  }

  @Simulated
  @Test
  void theFetchTakesOnlyWhatRetentionKeeps() {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage
        .replica
        .client()
        .text("CONFIG", "SET", "aof-retention-size", "150kb", "aof-segment-size", "64kb");
    outage.replica.follow(outage.master);
    eventually(() -> state(outage.replica).equals("incomplete"));
    assertThat(outage.replica.infoField("replication", "repl_skip_reason"))
        .contains("aof-retention-size");

    for (int i = 0; i < 200; i++) {
      outage.master.client().text("SET", "later", "v".repeat(1000));
    }
    eventually(() -> state(outage.replica).equals("none"));
    eventually(() -> !Files.exists(outage.replica.logDirectory().resolve("gap-" + outage.leftAt)));
    outage.replica.awaitEqual(outage.master);
  }

  @Simulated
  @Test
  void aSecondOutageDuringTheFetchAddsAGapAndBothClose() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer master = outage.master;
    outage.beginToFetch();
    outage.replica.beginToFollow(SimulatedServer.NOWHERE);
    long leftAgain = offsetOf(outage.replica);
    master.client().text("SET", "later", "v".repeat(50_000));
    long baseAgain = master.offset();
    master.client().text("BGREWRITEAOF");
    eventually(() -> master.log().contains("wrote an AOF base at offset " + baseAgain));

    outage.replica.follow(master);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt + baseAgain - leftAgain);
  }

  @Simulated
  @Test
  void theJoinedAofHasTheMastersTimesOfTheOutageAndItsOwnFromBefore() throws IOException {
    BaseFirstOutage outage = new BaseFirstOutage(List.of(), _ -> sleepMillis(2000));
    WriteTimesFile own = new WriteTimesFile(outage.replica.logDirectory());
    List<TimeMark> before = own.read(0, 100);
    sleepMillis(2000);
    outage.replica.follow(outage.master);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);

    List<TimeMark> missed =
        new WriteTimesFile(outage.master.logDirectory())
            .read(outage.leftAt + 1, 1000).stream()
                .filter(mark -> mark.offset() <= outage.baseAt)
                .toList();
    assertThat(missed).isNotEmpty();
    assertThat(own.read(0, 2000))
        .startsWith(before.toArray(TimeMark[]::new))
        .containsSequence(missed);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"MONITOR", "SUBSCRIBE news", "CONFIG SET repl-skip-replay no"})
  void anObstacleMakesItExecuteEverything(String command) {
    BaseFirstOutage outage = new BaseFirstOutage();
    try (RespClient client = outage.replica.connect()) {
      client.text((Object[]) command.split(" ", -1));
      outage.replica.follow(outage.master);
      outage.assertCatchesUpHavingSkipped(0);
    }
  }

  @Simulated
  @Test
  void aDirectiveThatIsSetDuringTheLoadMakesItExecuteAfterAll() {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.beginToLoad();
    outage.replica.client().text("CONFIG", "SET", "repl-skip-replay", "no");
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void aReplicaThatLoadsInPlaceKeepsItsFilesToo() {
    BaseFirstOutage outage =
        new BaseFirstOutage(
            "repl-diskless-load disabled", "loading-process-events-interval-bytes 1024");
    outage.replica.follow(outage.master);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(outage.replica.log()).contains("Flushing old data");
  }

  /** Puts a connected replica behind a slow link far behind, and returns its master. */
  private static SimulatedServer makeLag(SimulatedServer replica, String... masterDirectives) {
    SimulatedServer master = SimulatedServer.start(masterDirectives);
    master.host.baseFirstSavingMin(10_000);
    replica.host.baseFirstSavingMin(10_000);
    replica.follow(master);
    replica.routeTo(master).bandwidth(50_000);
    master
        .client()
        .text(
            "EVAL", "for i = 1, 1000 do redis.call('SET', 'k', string.rep('v', 1000) .. i) end", 0);
    return master;
  }

  @Simulated
  @Test
  void aConnectedReplicaThatFallsFarBehindReconnectsForTheBase() {
    SimulatedServer replica = SimulatedServer.start();
    SimulatedServer master = makeLag(replica);

    replica.awaitEqual(master);
    assertThat(replica.infoNumber("replication", "repl_skipped_bytes")).isPositive();
    eventually(() -> state(replica).equals("none"));
    assertThat(replica.log()).doesNotContain("Connection with master lost");
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"min-replicas-to-write 1", "repl-log-max-gap-percent 200"})
  void itKeepsItsLinkIfThatProtectsTheMastersWritesOrItsOwnAof(String directive) {
    SimulatedServer replica = SimulatedServer.start();
    SimulatedServer master = makeLag(replica, directive);

    replica.awaitEqual(master);
    assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @Simulated
  @Test
  void aChainedReplicaGetsNoFullSyncWhileTheTopMasterIsAway() {
    SimulatedServer chained = SimulatedServer.start();
    BaseFirstOutage outage =
        new BaseFirstOutage(List.of(), before -> chained.follow(before.replica));
    outage.beginToFetch();
    eventually(() -> outage.replica.log().contains("waits for offset"));
    outage.master.kill();
    sleepMillis(70_000);
    assertThat(state(outage.replica)).isEqualTo("incomplete");

    outage.master.restart();
    chained.awaitEqual(outage.master);
    assertThat(outage.replica.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @Simulated
  @Test
  void aRestartedReplicaReportsItsGapWhileItLoadsAndAPromotedOneLogsIt() {
    BaseFirstOutage outage = new BaseFirstOutage();
    SimulatedServer replica = outage.replica;
    outage.beginToFetch();
    replica.stop();
    replica.routeTo(outage.master).bandwidth(2000);
    replica.launch(outage.master.replicaOf(), "key-load-delay 20000");
    sleepMillis(1000);
    assertThat(replica.infoNumber("persistence", "loading")).isOne();
    assertThat(state(replica)).isEqualTo("fetching");

    eventually(() -> replica.infoNumber("persistence", "loading") == 0);
    replica.client().text("REPLICAOF", "NO", "ONE");
    eventually(
        () -> replica.log().contains("lacks what it had missed from offset " + outage.leftAt));
  }

  @Simulated
  @Test
  void aLinkThatNeverCarriesAWholeSegmentStillClosesTheGap() {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.beginToFetch();
    for (int i = 0; i < 60 && !state(outage.replica).equals("none"); i++) {
      outage.replica.routeTo(outage.master).reset();
      sleepMillis(2500);
    }

    assertThat(state(outage.replica)).isEqualTo("none");
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
  }

  /** An outage of a replica whose own files take ten seconds to load. */
  private static BaseFirstOutage outageOfStoppedReplica() {
    BaseFirstOutage outage =
        new BaseFirstOutage(
            List.of(),
            before -> {
              for (int i = 0; i < 10_000; i++) {
                before.master.client().text("INCR", "earlier");
              }
              before.replica.awaitOffset(before.master);
            });
    outage.replica.stop();
    return outage;
  }

  @Simulated
  @Test
  void aRestartedReplicaDoesNotWaitForItsOwnFilesIfTheBaseArrivesSooner() {
    BaseFirstOutage outage = outageOfStoppedReplica();
    outage.master.stop();
    outage.master.restart();
    outage.replica.restart(outage.master.replicaOf(), "key-load-delay 1000");

    assertThat(outage.replica.client().text("GET", "earlier")).isEqualTo("10000");
    assertThat(outage.replica.client().text("FCALL_RO", "seven", 0)).isEqualTo("7");
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(outage.replica.log()).doesNotContainPattern("recovered .* \\d{5} commands");
    assertThat(outage.master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
    outage.replica.kill();
    outage.replica.restart(outage.master.replicaOf());
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void ifItsOwnFilesLoadSoonerItServesThemAndResumesTheBase() {
    BaseFirstOutage outage = outageOfStoppedReplica();
    outage.replica.routeTo(outage.master).bandwidth(2000);
    outage.replica.restart(outage.master.replicaOf(), "key-load-delay 200");

    assertThat(outage.replica.client().text("GET", "old")).isEqualTo("1");
    outage.replica.routeTo(outage.master).bandwidth(1_000_000);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(outage.replica.log()).contains("Resuming at byte");
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStartWhoseDiskFillsBeforeTheSwapRepliesAndCanBeStopped(boolean isStopped) {
    BaseFirstOutage outage = outageOfStoppedReplica();
    SimulatedServer replica = outage.replica;
    replica.launch(outage.master.replicaOf(), "key-load-delay 20000");
    eventually(() -> replica.log().contains("comes first, and"));
    replica.disk.fillUpTo(0);
    eventually(() -> replica.log().contains("DISK_FULL"));

    assertThat(replica.tryWrite("GET", "old")).startsWith("-LOADING");
    if (isStopped) {
      replica.stop();
    }
    replica.disk.freeForeignSpace();
    if (isStopped) {
      replica.restart(outage.master.replicaOf(), "key-load-delay 1000");
    }
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
  }

  @Simulated
  @Test
  void l5_anyOtherAnswerDuringTheStartWaitsForTheOwnDataset() {
    BaseFirstOutage outage = outageOfStoppedReplica();
    SimulatedServer stranger = SimulatedServer.start();
    outage.replica.launch(stranger.replicaOf(), "key-load-delay 1000");
    sleepMillis(5000);

    assertThat(stranger.infoNumber("stats", "sync_full")).isZero();
    assertThat(stranger.infoNumber("stats", "sync_partial_err")).isZero();
    eventually(() -> stranger.infoNumber("stats", "sync_full") == 1);
    assertThat(outage.replica.log()).containsPattern("recovered .* \\d{5} commands");
  }

  @Simulated
  @Test
  void aSentinelsSubscriptionIsNoObstacle() {
    BaseFirstOutage outage = new BaseFirstOutage();
    try (RespClient sentinel = outage.replica.connect()) {
      sentinel.text("SUBSCRIBE", "__sentinel__:hello");
      outage.replica.follow(outage.master);
      outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    }
  }

  @Simulated
  @Test
  void l5_aMasterWithACommandInDoubtSendsNoBaseFirst() throws IOException {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.master.stop();
    Files.createFile(outage.master.logDirectory().resolve("doubt-" + (outage.leftAt - 1)));
    outage.master.restart();

    outage.replica.follow(outage.master);
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void aWritableReplicaKeepsItsOwnWrites() {
    BaseFirstOutage outage = new BaseFirstOutage();
    outage.replica.client().text("CONFIG", "SET", "replica-read-only", "no");
    outage.beginToLoad();
    outage.replica.client().text("SET", "own", 1);

    outage.replica.awaitOffset(outage.master);
    assertThat(outage.replica.client().text("EXISTS", "own", "counter")).isEqualTo("2");
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"swapdb", "disabled"})
  void l5_aBaseWithTheLocalWritesOfItsSenderIsNotUsed(String load) {
    BaseFirstOutage outage =
        new BaseFirstOutage(
            "repl-diskless-load " + load, "loading-process-events-interval-bytes 1024");
    SimulatedServer relay = SimulatedServer.start("replica-read-only no", "repl-skip-replay no");
    outage.replica.follow(outage.master);
    outage.replica.awaitOffset(outage.master);
    relay.follow(outage.master);
    outage.replica.beginToFollow(SimulatedServer.NOWHERE);
    long skipped = outage.replica.infoNumber("replication", "repl_skipped_bytes");
    outage.master.client().text("INCR", "counter");
    relay.awaitOffset(outage.master);
    relay.client().text("SET", "own", 1);
    relay.client().text("BGREWRITEAOF");
    eventually(() -> relay.log().contains("wrote an AOF base"));

    outage.replica.follow(relay);
    outage.replica.awaitEqual(outage.master);
    assertThat(outage.replica.log()).contains("base has local writes");
    assertThat(relay.infoNumber("stats", "sync_full")).isZero();
    assertThat(outage.replica.infoNumber("replication", "repl_skipped_bytes")).isEqualTo(skipped);
  }
}
