package dev.millrace.engine.integration;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that is far behind loads its master's base, and then fetches what it has missed. */
@Tag("slow")
class BaseFirstTest {
  private static final int MISSED_WRITES = 300;
  private static final String LIBRARY =
      "#!lua name=jobs\nredis.register_function{function_name='seven', callback=function() return 7 end, flags={'no-writes'}}";

  /** A master with a base near its end, and a replica that has missed the writes before it. */
  private static final class Outage {
    final SimulatedServer master;
    final SimulatedServer replica;
    final long leftAt;
    final long baseAt;

    Outage(String... directives) {
      this(List.of(directives), _ -> {});
    }

    /** Both servers get the directives. {@code before} runs before the replica leaves. */
    Outage(List<String> directives, Consumer<Outage> before) {
      master = start(directives, "repl-backlog-size 16kb", "aof-segment-size 64kb");
      replica = start(directives, "repl-skip-replay always");
      replica.follow(master);
      master.client().text("SET", "old", 1);
      replica.awaitOffset(master);
      before.accept(this);
      replica.beginToFollow(SimulatedServer.NOWHERE);
      leftAt = offsetOf(replica);
      master.client().text("DEL", "old");
      master.client().text("FUNCTION", "LOAD", LIBRARY);
      for (int i = 0; i < MISSED_WRITES; i++) {
        master.client().text("SELECT", i % 3);
        master.client().text("INCR", "counter");
        master.client().text("SET", "key:" + i % 50, "v".repeat(1000) + i);
        sleepMillis(5);
      }
      baseAt = master.offset();
      master.client().text("BGREWRITEAOF");
      eventually(() -> master.log().contains("wrote an AOF base at offset " + baseAt));
      master.client().text("INCR", "counter");
    }

    private static SimulatedServer start(List<String> shared, String... own) {
      return SimulatedServer.start(
          Stream.concat(Stream.of(own), shared.stream()).toArray(String[]::new));
    }

    /** Returns while the base is loading. */
    void beginToLoad() {
      replica.client().text("CONFIG", "SET", "key-load-delay", 20_000);
      replica.beginToFollow(master.address());
      eventually(() -> state(replica).equals("loading"));
    }

    /** Returns when the replica is current, and needs many seconds for the gap. */
    void beginToFetch() {
      replica.routeTo(master).bandwidth(20_000);
      replica.follow(master);
      replica.awaitEqual(master);
      assertThat(state(replica)).isEqualTo("fetching");
    }

    void assertCatchesUpHavingSkipped(long bytes) {
      replica.awaitEqual(master);
      eventually(() -> state(replica).equals("none"));
      assertThat(replica.infoNumber("replication", "repl_skipped_bytes")).isEqualTo(bytes);
      assertThat(master.infoNumber("stats", "sync_full")).isLessThanOrEqualTo(1);
      assertHasTheMastersStream();
    }

    /** Compares the bytes of the segments from the start of the stream up to the base. */
    void assertHasTheMastersStream() {
      assertThat(replica.infoNumber("replication", "log_first_byte_offset")).isEqualTo(1);
      eventually(() -> streamOf(replica).length >= baseAt);
      assertThat(Arrays.copyOf(streamOf(replica), (int) baseAt))
          .isEqualTo(Arrays.copyOf(streamOf(master), (int) baseAt));
      eventually(() -> !Files.exists(replica.logDirectory().resolve("gap-" + leftAt)));
    }
  }

  private static byte[] streamOf(SimulatedServer server) {
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    try (Stream<Path> files = Files.list(server.logDirectory())) {
      for (Path file : files.sorted().toList()) {
        if (SegmentName.parse(file.getFileName().toString()).isPresent()) {
          stream.write(Files.readAllBytes(file));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return stream.toByteArray();
  }

  private static String state(SimulatedServer replica) {
    return replica.infoField("replication", "repl_skip_state");
  }

  private static long offsetOf(SimulatedServer replica) {
    return replica.infoNumber("replication", "slave_repl_offset");
  }

  @Simulated
  @Test
  void l2_theBaseReplacesTheExecutionAndTheAofEndsWithoutAGap() {
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage("repl-compression zstd");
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
    Outage outage =
        new Outage(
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
    Outage outage = new Outage(List.of(), before -> chained.follow(before.replica));
    outage.beginToFetch();
    eventually(() -> outage.replica.log().contains("waits for offset"));

    outage.replica.client().text("REPLICAOF", "NO", "ONE");
    chained.awaitEqual(outage.replica);
    assertThat(outage.replica.infoNumber("stats", "sync_full")).isEqualTo(2);
  }

  @Simulated
  @Test
  void l5_whileTheBaseLoadsTheReplicaServesAndReportsItsOldDataset() {
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage();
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
    Outage outage = new Outage(List.of(), _ -> sleepMillis(2000));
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
    Outage outage = new Outage();
    try (RespClient client = outage.replica.connect()) {
      client.text((Object[]) command.split(" ", -1));
      outage.replica.follow(outage.master);
      outage.assertCatchesUpHavingSkipped(0);
    }
  }

  @Simulated
  @Test
  void aDirectiveThatIsSetDuringTheLoadMakesItExecuteAfterAll() {
    Outage outage = new Outage();
    outage.beginToLoad();
    outage.replica.client().text("CONFIG", "SET", "repl-skip-replay", "no");
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void aReplicaThatLoadsInPlaceKeepsItsFilesToo() {
    Outage outage =
        new Outage("repl-diskless-load disabled", "loading-process-events-interval-bytes 1024");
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
    Outage outage = new Outage(List.of(), before -> chained.follow(before.replica));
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
  void aLinkThatNeverCarriesAWholeSegmentMakesNoReaderWaitForEver() {
    Outage outage = new Outage();
    outage.beginToFetch();
    outage.replica.routeTo(outage.master).bandwidth(2000);
    for (int i = 0; i < 12; i++) {
      outage.replica.routeTo(outage.master).reset();
      sleepMillis(10_000);
    }
    assertThat(state(outage.replica)).isEqualTo("incomplete");

    outage.replica.routeTo(outage.master).bandwidth(1_000_000);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
  }

  /** An outage of a replica whose own files take ten seconds to load. */
  private static Outage outageOfStoppedReplica() {
    Outage outage =
        new Outage(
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
    Outage outage = outageOfStoppedReplica();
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
    Outage outage = outageOfStoppedReplica();
    outage.replica.routeTo(outage.master).bandwidth(2000);
    outage.replica.restart(outage.master.replicaOf(), "key-load-delay 200");

    assertThat(outage.replica.client().text("GET", "old")).isEqualTo("1");
    outage.replica.routeTo(outage.master).bandwidth(1_000_000);
    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(outage.replica.log()).contains("Resuming at byte");
  }

  @Simulated
  @Test
  void l5_anyOtherAnswerDuringTheStartWaitsForTheOwnDataset() {
    Outage outage = outageOfStoppedReplica();
    SimulatedServer stranger = SimulatedServer.start();
    outage.replica.launch(stranger.replicaOf(), "key-load-delay 1000");
    sleepMillis(5000);

    assertThat(stranger.infoNumber("stats", "sync_full")).isZero();
    assertThat(stranger.infoNumber("stats", "sync_partial_err")).isZero();
    eventually(() -> stranger.infoNumber("stats", "sync_full") == 1);
    assertThat(outage.replica.log()).containsPattern("recovered .* \\d{5} commands");
  }

  @Simulated
  @ParameterizedTest
  @EnumSource(names = {"REPLICA_KILLED", "POWER_CUT", "MASTER_KILLED", "LINK_RESET"})
  void l5_aFaultDuringSuchAStartEndsWithTheMastersDatasetAndStream(Fault fault) {
    SplittableRandom random = new SplittableRandom(fault.name().hashCode());
    for (long millis = 5; millis < 150; millis += 1 + random.nextLong(30)) {
      Outage outage =
          new Outage(
              List.of(),
              before ->
                  before
                      .master
                      .client()
                      .text("EVAL", "for i = 1, 3000 do redis.call('INCR', 'n') end", 0));
      outage.replica.stop();
      outage.replica.launch(outage.master.replicaOf(), "key-load-delay 200");
      sleepMillis(millis);
      inflict(fault, outage, random);

      eventually(() -> outage.replica.infoNumber("persistence", "loading") == 0);
      outage.replica.awaitEqual(outage.master);
      eventually(() -> state(outage.replica).equals("none"));
      outage.assertHasTheMastersStream();
      outage.replica.close();
      outage.master.close();
    }
  }

  enum Fault {
    REPLICA_KILLED,
    POWER_CUT,
    REPLICA_STOPPED,
    MASTER_KILLED,
    LINK_RESET,
    OTHER_MASTER,
    PROMOTION_IN_A_TRANSACTION,
    HUNG_DISK,
    FAILING_DISK,
    FAILING_DISK_OF_MASTER,
    AOF_OFF,
    REWRITE,
    SAVE,
    REWRITE_OF_MASTER,
    DELAY;

    /** The others may end in a new AOF, or in a full sync if they interrupt the swap itself. */
    boolean keepsHistory() {
      return !EnumSet.of(
              OTHER_MASTER,
              PROMOTION_IN_A_TRANSACTION,
              FAILING_DISK,
              FAILING_DISK_OF_MASTER,
              AOF_OFF)
          .contains(this);
    }
  }

  @Simulated
  @ParameterizedTest
  @EnumSource
  void l5_aFaultAtAnyMomentEndsWithTheMastersDataset(Fault fault) {
    SplittableRandom random = new SplittableRandom(fault.name().hashCode());
    // The moments range from the handshake to the end of the fetch.
    for (long millis = 0; millis < 300; millis += 1 + random.nextLong(1 + 2 * millis)) {
      Outage outage = new Outage();
      SimulatedServer replica = outage.replica;
      replica.routeTo(outage.master).bandwidth(5_000_000);
      replica.client().text("CONFIG", "SET", "key-load-delay", random.nextInt(2) * 500);
      replica.beginToFollow(outage.master.address());
      sleepMillis(millis);
      inflict(fault, outage, random);

      outage.master.client().text("INCR", "counter");
      replica.awaitEqual(outage.master);
      eventually(() -> state(replica).equals("none") || !fault.keepsHistory());
      assertThat(replica.log()).doesNotContain("internal error", "unexpected error");
      if (fault.keepsHistory()) {
        outage.assertHasTheMastersStream();
      }
      eventually(() -> replica.infoField("persistence", "aof_last_write_status").equals("ok"));
      replica.stop();
      replica.restart(outage.master.replicaOf());
      replica.awaitEqual(outage.master);
      replica.close();
      outage.master.close();
    }
  }

  private static void inflict(Fault fault, Outage outage, SplittableRandom random) {
    SimulatedServer master = outage.master;
    SimulatedServer replica = outage.replica;
    switch (fault) {
      case REPLICA_KILLED, POWER_CUT -> {
        replica.kill();
        if (fault == Fault.POWER_CUT) {
          replica.disk.cutPower(random);
        }
        replica.restart(master.replicaOf());
      }
      case REPLICA_STOPPED -> {
        replica.stop();
        replica.restart(master.replicaOf());
      }
      case MASTER_KILLED -> {
        master.kill();
        master.restart();
      }
      case LINK_RESET -> replica.routeTo(master).reset();
      case OTHER_MASTER -> {
        replica.beginToFollow(SimulatedServer.NOWHERE);
        replica.beginToFollow(master.address());
      }
      case PROMOTION_IN_A_TRANSACTION -> {
        replica.client().text("MULTI");
        replica.client().text("REPLICAOF", "NO", "ONE");
        assertThat(replica.client().text("EXEC")).isEqualTo("[OK]");
        assertThat(replica.client().text("SET", "own", 1)).isEqualTo("OK");
        replica.beginToFollow(master.address());
      }
      case HUNG_DISK -> forAWhile(replica, device -> device.hangAfter(0));
      case FAILING_DISK -> forAWhile(replica, device -> device.fail(anyOperation(random)));
      case FAILING_DISK_OF_MASTER -> {
        forAWhile(master, device -> device.fail(anyOperation(random)));
        eventually(() -> master.tryWrite("SET", "again", 1).contains("OK"));
      }
      case AOF_OFF -> replica.client().wire("CONFIG", "SET", "appendonly", "no");
      case REWRITE -> replica.client().wire("BGREWRITEAOF");
      case SAVE -> replica.client().wire("BGSAVE");
      case REWRITE_OF_MASTER -> master.client().wire("BGREWRITEAOF");
      case DELAY -> {
        replica.client().text("CONFIG", "SET", "repl-apply-delay", 1);
        sleepMillis(500);
        replica.client().text("CONFIG", "SET", "repl-apply-delay", 0);
        eventually(() -> !replica.info("replication").containsKey("repl_apply_state"));
      }
    }
  }

  private static Device.Operation anyOperation(SplittableRandom random) {
    List<Device.Operation> all = List.of(Device.Operation.values());
    return all.get(random.nextInt(all.size()));
  }

  private static void forAWhile(SimulatedServer server, Consumer<Device> fault) {
    fault.accept(server.disk.device());
    sleepMillis(3000);
    server.disk.device().repair();
  }

  @Simulated
  @Test
  void aSentinelsSubscriptionIsNoObstacle() {
    Outage outage = new Outage();
    try (RespClient sentinel = outage.replica.connect()) {
      sentinel.text("SUBSCRIBE", "__sentinel__:hello");
      outage.replica.follow(outage.master);
      outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    }
  }

  @Simulated
  @Test
  void aWritableReplicaKeepsItsOwnWrites() {
    Outage outage = new Outage();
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
    Outage outage =
        new Outage("repl-diskless-load " + load, "loading-process-events-interval-bytes 1024");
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
