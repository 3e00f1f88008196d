package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedMaster;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.ScriptedMaster;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a replica catches up at the pace of its disk. A simulated backlog has small blocks, so
 * the replica pauses at 128 KB, and is current if it has missed no more than 512 KB.
 */
@Tag("slow")
@Timeout(300)
class PacedCatchUpTest {
  private static final long MB = 1 << 20;
  private static final String VALUE = "v".repeat(32 << 10);

  /** About 1.5 MB/s. */
  private static final int SLOW = 200;

  private static SimulatedServer start(long diskBytes, String... more) {
    Stream<String> usual =
        Stream.of("repl-backlog-size 64kb", "aof-segment-size 7mb", "repl-ping-replica-period 1");
    return SimulatedServer.startWithDisk(
        diskBytes, Stream.concat(usual, Arrays.stream(more)).toArray(String[]::new));
  }

  private static SimulatedServer start(String... more) {
    return start(1024 * MB, more);
  }

  /** Returns once the replica knows that it is current. */
  private static SimulatedServer follow(SimulatedServer master, SimulatedServer replica) {
    replica.follow(master);
    replica.awaitOffset(master);
    sleepMillis(3000);
    return replica;
  }

  private static void write(SimulatedServer master, int megabytes) {
    for (int i = 0; i < megabytes * MB / VALUE.length(); i++) {
      master.client().text("SET", "k" + i % 8, VALUE);
    }
  }

  /** The replica reconnects after the master has written this much. */
  private static void miss(SimulatedServer master, SimulatedServer replica, int megabytes) {
    replica.routeTo(master).stall();
    write(master, megabytes);
    replica.routeTo(master).reset();
    replica.routeTo(master).resume();
  }

  private static long backlog(SimulatedServer server) {
    return server.infoNumber("replication", "repl_backlog_histlen");
  }

  private static void assertCatchesUpInLittleMemory(
      SimulatedServer master, SimulatedServer replica) {
    long end = master.offset();
    eventually(() -> {
      assertThat(backlog(replica)).isLessThan(MB);
      return replica.offset() >= end;
    });
    replica.awaitEqual(master);
  }

  private static void assertTakesABurstIntoMemory(SimulatedServer master, SimulatedServer replica) {
    write(master, 4);
    assertAcknowledgesAtOnce(master);
    assertThat(backlog(replica)).isGreaterThan(2 * MB);
  }

  /** WAIT asks a delayed replica too, but does not count it. */
  private static void assertAcknowledgesAtOnce(SimulatedServer master) {
    long written = master.offset();
    master.client().text("WAIT", 1, 500);
    String replica = master.infoField("replication", "slave0");
    assertThat(Long.parseLong(replica.replaceAll(".*,offset=(\\d+),.*", "$1")))
        .isGreaterThanOrEqualTo(written);
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendfsync everysec", "appendfsync always", "repl-apply-delay 1"})
  @Simulated
  void l7_aReturningReplicaShouldReadAtThePaceOfItsDisk(String directive) {
    SimulatedServer master = start("repl-ping-replica-period 30");
    SimulatedServer replica = follow(master, start(directive));
    replica.disk.device().slowDown(SLOW);
    miss(master, replica, 6);
    assertCatchesUpInLittleMemory(master, replica);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "auto-aof-rewrite-postpone auto, 2048, true",
    "auto-aof-rewrite-postpone auto, 1024, true",
    "auto-aof-rewrite-postpone auto, 80, false",
    "auto-aof-rewrite-postpone no, 2048, false",
    "aof-retention-size 16mb, 2048, false"
  })
  @Simulated
  void aRewriteShouldWaitForTheEndOfACatchUpUnlessASettingOrTheVolumeForbidsIt(
      String directive, long volumeMegabytes, boolean waits) {
    SimulatedServer master = start("repl-transfer-max-rate 8mb", "min-replicas-max-lag 1");
    SimulatedServer replica =
        follow(master, start(volumeMegabytes * MB, "auto-aof-rewrite-min-size 8mb", directive));
    long before = replica.infoNumber("persistence", "aof_rewrites");
    replica.routeTo(master).stall();
    write(master, 40);
    sleepMillis(5000);

    miss(master, replica, 0);
    eventually(() -> replica.offset() > 20 * MB);
    // A short lull does not end the catch-up.
    replica.routeTo(master).stall();
    sleepMillis(2100);
    replica.routeTo(master).resume();
    eventually(() -> replica.offset() > 32 * MB);

    assertThat(replica.infoNumber("persistence", "aof_rewrites") == before).isEqualTo(waits);
    eventually(() -> replica.infoNumber("persistence", "aof_rewrites") > before);
  }

  @Test
  @Simulated
  void l7_writesMadeDuringTheCatchUpShouldBePacedToo() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start());
    replica.disk.device().slowDown(SLOW);
    miss(master, replica, 1);
    eventually(() -> master.infoNumber("stats", "sync_partial_ok") == 1);
    sleepMillis(200);
    write(master, 4);
    assertCatchesUpInLittleMemory(master, replica);
  }

  @Test
  @Simulated
  void l7_aReplicaThatCannotSampleItsLagShouldBePacedUntilItStopsPausing() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start());
    // Room for the test's client and the link, but not for the replica's second connection.
    master.client().text("CONFIG", "SET", "maxclients", 2);
    replica.disk.device().slowDown(SLOW);
    miss(master, replica, 1);
    eventually(() -> master.infoNumber("stats", "sync_partial_ok") == 1);
    write(master, 8);
    assertCatchesUpInLittleMemory(master, replica);
    assertThat(replica.infoNumber("replication", "master_data_age_ms")).isEqualTo(-1);

    sleepMillis(4000);
    assertTakesABurstIntoMemory(master, replica);
  }

  @Test
  @Simulated
  void l7_aReplicaThatFellBehindWithoutReconnectingShouldBePaced() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start());
    replica.disk.device().slowDown(SLOW);
    replica.routeTo(master).stall();
    write(master, 4);
    sleepMillis(20_000);
    replica.routeTo(master).resume();
    assertCatchesUpInLittleMemory(master, replica);
    assertThat(master.infoNumber("stats", "sync_partial_ok")).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"repl-rdb-channel yes", "repl-rdb-channel no"})
  @Simulated
  void l7_theStreamBehindAFullSyncShouldBePaced(String directive) {
    SimulatedServer master = start("repl-timeout 3");
    SimulatedServer replica = start(directive, "repl-timeout 3");
    replica.disk.device().slowDown(SLOW);
    replica.beginToFollow(master.address());
    eventually(() -> master.infoNumber("stats", "sync_full") == 1);
    write(master, 8);
    assertCatchesUpInLittleMemory(master, replica);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    assertThat(master.infoNumber("stats", "sync_partial_ok")).isLessThanOrEqualTo(1);
  }

  @Test
  @Simulated
  void l7_anAofThatOnlyServesReplicasShouldSetThePace() {
    SimulatedServer master = start();
    SimulatedServer middle = follow(master, start("appendonly no"));
    SimulatedServer last = follow(middle, start());
    middle.disk.device().slowDown(SLOW);
    miss(master, middle, 4);
    assertCatchesUpInLittleMemory(master, middle);
    last.awaitEqual(master);
  }

  @Test
  @Simulated
  void l7_theEndOfAChainShouldBePacedWhenItsMasterCatchesUp() {
    SimulatedServer master = start();
    SimulatedServer middle = follow(master, start());
    SimulatedServer last = follow(middle, start());
    last.disk.device().slowDown(SLOW);
    middle.routeTo(master).stall();
    sleepMillis(5000);
    miss(master, middle, 4);
    assertCatchesUpInLittleMemory(master, last);
  }

  @Test
  @Simulated
  void l7_aFormerMasterShouldBePacedOnTheLinkOfItsFailover() {
    SimulatedServer former = start();
    SimulatedServer master = follow(former, start());
    former.client().text("FAILOVER");
    eventually(() -> former.infoField("replication", "role").equals("slave"));
    former.awaitOffset(master);
    former.disk.device().slowDown(SLOW);
    former.routeTo(master).stall();
    write(master, 4);
    sleepMillis(5000);
    former.routeTo(master).resume();
    assertCatchesUpInLittleMemory(master, former);
  }

  @Test
  @Simulated
  void l7_fsyncsThatTakeSecondsShouldNotCountAsAHungDisk() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start("aof-segment-size 64kb"));
    replica.disk.device().delayFsyncs(Duration.ofSeconds(1));
    miss(master, replica, 4);
    for (int i = 0; i < 30; i++) {
      sleepMillis(1000);
      assertThat(backlog(replica)).isLessThan(MB);
    }
    replica.disk.device().repair();
    replica.awaitEqual(master);
  }

  @Test
  @Simulated
  void aPauseShouldEndAsSoonAsTheJournalHasWritten() {
    SimulatedServer master = start();
    // No client waits for this AOF, so nothing else wakes the executor for it.
    SimulatedServer middle = follow(master, start("appendonly no"));
    follow(middle, start()).kill();
    middle.disk.device().slowDown(20);
    miss(master, middle, 8);
    long end = master.offset();
    sleepMillis(2500);
    assertThat(middle.offset()).isGreaterThanOrEqualTo(end);
  }

  @Test
  @Simulated
  void aCurrentReplicaShouldNotWaitForItsDiskBeforeOrAfterACatchUp() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start());
    replica.disk.device().slowDown(SLOW);
    assertTakesABurstIntoMemory(master, replica);

    miss(master, replica, 2);
    replica.awaitOffset(master);
    sleepMillis(2000);
    assertTakesABurstIntoMemory(master, replica);
  }

  /** The second reset is followed by a pause of the link, in which the replica misses more. */
  @ParameterizedTest
  @CsvSource({
    "appendfsync everysec, 10000",
    "repl-apply-delay 1, 10000",
    "appendfsync everysec, 2"
  })
  @Simulated
  void aReplicaThatIsAheadOfItsDiskShouldStayCurrentAfterResets(String directive, int maxclients) {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start(directive));
    // With 2, the replica has only the samples of its handshakes.
    master.client().text("CONFIG", "SET", "maxclients", maxclients);
    replica.disk.device().slowDown(10 * SLOW);
    assertTakesABurstIntoMemory(master, replica);

    for (int resets = 1; resets <= 3; resets++) {
      replica.routeTo(master).reset();
      for (int i = 0; i < 8; i++) {
        master.client().text("SET", "missed", VALUE);
      }
      long resyncs = resets;
      eventually(() -> master.infoNumber("stats", "sync_partial_ok") == resyncs);
      write(master, 1);
      assertAcknowledgesAtOnce(master);
    }
  }

  @Test
  @Simulated
  void aReplicaThatIsAheadOfItsDiskShouldStayCurrentBehindTheNextMaster() {
    SimulatedServer former = start();
    SimulatedServer master = follow(former, start());
    SimulatedServer replica = follow(former, start());
    replica.disk.device().slowDown(10 * SLOW);
    write(former, 4);
    master.awaitOffset(former);
    replica.awaitOffset(former);
    former.kill();
    sleepMillis(5000);
    master.client().text("REPLICAOF", "NO", "ONE");
    master.client().text("SET", "missed", VALUE);
    replica.follow(master);

    write(master, 1);
    assertThat(master.client().text("WAIT", 1, 500)).isEqualTo("1");
    assertThat(backlog(replica)).isGreaterThan(2 * MB);
  }

  @ParameterizedTest
  @ValueSource(strings = {"failed", "full", "hung"})
  @Simulated
  void aReplicaShouldCatchUpAlthoughItsDiskIs(String fault) {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start());
    switch (fault) {
      case "failed" -> replica.disk.device().fail(Device.Operation.WRITE);
      case "full" -> replica.disk.fillUpTo(0);
      default -> replica.disk.device().hangAfter(0);
    }
    miss(master, replica, 4);
    long end = master.offset();
    sleepMillis(fault.equals("hung") ? 13_000 : 3000);
    assertThat(replica.offset()).isGreaterThanOrEqualTo(end);
  }

  @Test
  @Simulated
  void aReplicaShouldLeaveNothingInTheBufferOfAStockMaster() {
    byte[] emptyRdb = "REDIS0009\u00ff\0\0\0\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1);
    String set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$" + VALUE.length() + "\r\n" + VALUE + "\r\n";
    ScriptedMaster master =
        SimulatedMaster.start(link -> {
          link.handshake();
          link.send("+FULLRESYNC " + "a".repeat(40) + " 0\r\n");
          link.sendDataset(emptyRdb);
          link.send(set.repeat(128));
          link.readUntilClosed();
        });
    SimulatedServer replica = start();
    replica.disk.device().slowDown(SLOW);
    replica.beginToFollow(master.address());
    eventually(() -> replica.offset() == 128L * set.length());
    assertThat(backlog(replica)).isGreaterThan(2 * MB);
  }

  /** Returns a replica that has just begun to wait for a disk that stands still. */
  private static SimulatedServer paused(SimulatedServer master) {
    SimulatedServer replica = follow(master, start());
    replica.disk.device().hangAfter(0);
    long before = replica.offset();
    miss(master, replica, 4);
    sleepMillis(2000);
    assertThat(replica.offset() - before).isBetween(MB / 8, MB);
    return replica;
  }

  @Test
  @Simulated
  void aPausedReplicaShouldBePromotedWithWhatItHasApplied() {
    SimulatedServer replica = paused(start());
    long offset = replica.offset();
    assertThat(replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    replica.disk.device().repair();
    assertThat(replica.infoNumber("replication", "second_repl_offset")).isEqualTo(offset + 1);
    assertThat(replica.client().text("SET", "own", "write")).isEqualTo("OK");
    replica.stop();
  }

  @Test
  @Simulated
  void aPausedReplicaShouldContinueFromAnotherMaster() {
    SimulatedServer master = start();
    SimulatedServer other = follow(master, start());
    SimulatedServer replica = paused(master);
    replica.follow(other);
    replica.disk.device().repair();
    replica.disk.device().slowDown(SLOW);
    assertCatchesUpInLittleMemory(master, replica);
    assertThat(other.infoNumber("stats", "sync_full")).isZero();
  }

  @Test
  @Simulated
  void aPausedReplicaShouldShutDownAndResumeAfterItsRestart() {
    SimulatedServer master = start();
    SimulatedServer replica = paused(master);
    replica.terminate();
    sleepMillis(500);
    replica.disk.device().repair();
    replica.awaitCleanExit();
    replica.disk.device().slowDown(SLOW);
    replica.restart(master.replicaOf());
    assertCatchesUpInLittleMemory(master, replica);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @Test
  @Simulated
  void aLinkThatBreaksDuringAPauseShouldBeResumed() {
    SimulatedServer master = start();
    SimulatedServer replica = paused(master);
    replica.routeTo(master).reset();
    sleepMillis(500);
    replica.disk.device().repair();
    replica.awaitEqual(master);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  private static void assertCatchesUpWithoutFillingItsVolume(
      SimulatedServer master, SimulatedServer replica) {
    long end = master.offset();
    eventually(() -> {
      assertThat(replica.infoField("persistence", "aof_last_write_status")).isEqualTo("ok");
      assertThat(replica.infoField("persistence", "aof_last_bgrewrite_status")).isEqualTo("ok");
      assertThat(backlog(replica)).isLessThan(MB);
      return replica.offset() >= end;
    });
    replica.awaitEqual(master);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
  }

  @Test
  @Simulated
  void aFastCatchUpShouldStartItsBasesInTime() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start(24 * MB));
    miss(master, replica, 48);
    assertCatchesUpWithoutFillingItsVolume(master, replica);
  }

  /**
   * The dataset compresses well, so the room that the journal leaves for the running base would not
   * hold the size that is expected of the next one.
   */
  @Test
  @Simulated
  void aCatchUpShouldWaitForASlowBaseAndKeepItsLink() {
    SimulatedServer master = start("repl-timeout 3");
    for (int i = 0; i < 600; i++) {
      master.client().text("SETRANGE", "zeros" + i, 100_000, "x");
    }
    SimulatedServer replica =
        follow(master, start(100 * MB, "repl-timeout 3", "snapshot-max-rate 100kb"));
    replica.client().text("CLIENT", "PAUSE", 3_600_000, "WRITE");
    write(master, 110);
    sleepMillis(3000);
    replica.client().text("BGREWRITEAOF");
    replica.client().text("CLIENT", "UNPAUSE");
    long resyncs = master.infoNumber("stats", "sync_partial_ok");

    assertCatchesUpWithoutFillingItsVolume(master, replica);
    assertThat(replica.infoNumber("persistence", "aof_last_rewrite_time_sec")).isGreaterThan(3);
    assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(resyncs);
  }

  @Test
  @Simulated
  void writersThatWaitForTheSpaceOfASlowBaseShouldBeExplainedInTheServerLog() {
    SimulatedServer server = start(60 * MB, "rdbcompression no", "snapshot-max-rate 400kb");
    server.client().text("SETRANGE", "zeros", 2 * MB, "x");
    server.client().text("BGREWRITEAOF");

    write(server, 60);

    assertThat(server.log())
        .contains("A rewrite needs the last free space")
        .doesNotContain("The disk is not keeping up");
  }

  @Test
  @Simulated
  void aReplicaThatOnlyReconnectsShouldNotWaitForItsBase() {
    SimulatedServer master = start();
    for (int i = 0; i < 600; i++) {
      master.client().text("SETRANGE", "zeros" + i, 100_000, "x");
    }
    SimulatedServer replica = follow(master, start(125 * MB, "auto-aof-rewrite-percentage 0"));
    write(master, 48);
    replica.awaitOffset(master);
    replica.client().text("CONFIG", "SET", "snapshot-max-rate", "10kb");
    replica.client().text("BGREWRITEAOF");
    eventually(() -> replica.infoNumber("persistence", "aof_rewrite_in_progress") == 1);

    miss(master, replica, 1);

    assertThat(master.client().text("WAIT", 1, 5000)).isEqualTo("1");
    assertThat(replica.infoNumber("persistence", "aof_rewrite_in_progress")).isEqualTo(1);
  }

  @Test
  @Simulated
  void aCatchUpShouldNotWaitForABaseThatFreesNothing() {
    SimulatedServer master = start("rdbcompression no");
    for (int i = 0; i < 400; i++) {
      master.client().text("SETRANGE", "zeros" + i, 100_000, "x");
    }
    SimulatedServer replica =
        follow(master, start(104 * MB, "rdbcompression no", "repl-apply-delay 3600"));
    replica.client().text("CONFIG", "SET", "snapshot-max-rate", "1mb");
    replica.client().text("BGREWRITEAOF");
    sleepMillis(30_000);
    miss(master, replica, 2);
    replica.awaitOffset(master);
    assertThat(replica.infoNumber("persistence", "aof_rewrite_in_progress")).isEqualTo(1);
  }

  @Test
  @Simulated
  void aReplicaThatNeverRewritesShouldNotWaitForSpace() {
    SimulatedServer master = start();
    SimulatedServer replica = follow(master, start(4 * MB, "auto-aof-rewrite-percentage 0"));
    long rewrites = replica.infoNumber("persistence", "aof_rewrites");
    miss(master, replica, 8);
    replica.awaitOffset(master);
    assertThat(replica.infoNumber("persistence", "aof_rewrites")).isEqualTo(rewrites);
  }
}
