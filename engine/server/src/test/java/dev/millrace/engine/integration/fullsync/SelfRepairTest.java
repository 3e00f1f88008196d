package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the full sync that a replica takes by itself if its data may differ from the master's. */
@Tag("slow")
@Timeout(120)
class SelfRepairTest {
  private static final String HELD_BACK = "but a full sync would discard ";

  private static SimulatedServer newMaster(String... directives) {
    SimulatedServer master = SimulatedServer.start(directives);
    master.client().text("SET", "text", "abc");
    return master;
  }

  private static SimulatedServer replicaOf(SimulatedServer master, String... directives) {
    List<String> all = new ArrayList<>(List.of(directives));
    all.add(master.replicaOf());
    SimulatedServer replica = SimulatedServer.start(all.toArray(String[]::new));
    replica.awaitOffset(master);
    return replica;
  }

  /** Sends a transaction whose second write fails on replicas, and whose first leaves a trace. */
  private static void sendFailingWrite(SimulatedServer master) {
    master.client().text("MULTI");
    master.client().text("DEBUG", "REPLICATE", "SET", "wrong", "abc");
    master.client().text("DEBUG", "REPLICATE", "INCR", "wrong");
    master.client().text("EXEC");
  }

  private static void restartInDoubt(SimulatedServer server) throws IOException {
    server.client().text("PUBLISH", "news", "");
    long offset = server.offset() - 1;
    server.stop();
    Files.createFile(server.logDirectory().resolve("doubt-" + offset));
    server.restart();
  }

  private static long fullSyncs(SimulatedServer master) {
    return master.infoNumber("stats", "sync_full");
  }

  private static long doubts(SimulatedServer server) {
    return server.infoNumber("persistence", "aof_doubtful_commands");
  }

  private static boolean differs(SimulatedServer replica) {
    return replica.info("replication").containsKey("repl_differs");
  }

  private static void awaitRepair(SimulatedServer replica, SimulatedServer master) {
    eventually(() -> !differs(replica));
    replica.awaitEqual(master);
    assertThat(replica.infoNumber("replication", "slave_priority")).isEqualTo(100);
  }

  @Test
  @Simulated
  void l5_aReplicaOnWhichAWriteHasFailedShouldTakeOneFullSync() {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master);

    sendFailingWrite(master);

    eventually(() -> fullSyncs(master) == 2);
    awaitRepair(replica, master);
    sleepMillis(30_000);
    assertThat(fullSyncs(master)).isEqualTo(2);
    assertThat(replica.directory().resolve("appendonlydir.differs")).doesNotExist();
  }

  @Test
  @Simulated
  void l5_aReplicaWithACommandInDoubtShouldTakeOneFullSync() throws IOException {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master, "aof-scrub-rate 0");

    restartInDoubt(replica);

    replica.awaitEqual(master);
    assertThat(doubts(replica)).isZero();
    sleepMillis(30_000);
    assertThat(fullSyncs(master)).isEqualTo(2);
  }

  @Test
  @Simulated
  void aDoubtThatARollbackDiscardsShouldCostNoFullSync() throws IOException {
    SimulatedServer former = newMaster();
    SimulatedServer promoted = replicaOf(former);
    promoted.client().text("REPLICAOF", "NO", "ONE");
    former.client().text("SET", "discarded", "v");
    restartInDoubt(former);

    former.follow(promoted);

    sleepMillis(5000);
    former.awaitEqual(promoted);
    assertThat(fullSyncs(promoted)).isZero();
  }

  @Test
  @Simulated
  void aWriteThatFailsAgainShouldCostFullSyncsAtGrowingIntervalsWhileTheReplicaFollows() {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master);
    List<Integer> seconds = new ArrayList<>();

    for (int second = 0; second < 80; second++) {
      sendFailingWrite(master);
      sleepMillis(1000);
      if (fullSyncs(master) > 1 + seconds.size()) {
        seconds.add(second);
      }
    }

    assertThat(seconds).hasSize(3);
    assertThat(seconds.get(1) - seconds.get(0)).isBetween(9, 13);
    assertThat(seconds.get(2) - seconds.get(1)).isBetween(39, 43);
    assertThat(replica.client().text("CLIENT", "KILL", "TYPE", "master")).isEqualTo("1");
    sleepMillis(2000);
    replica.awaitOffset(master);
    assertThat(fullSyncs(master)).isEqualTo(4);
  }

  @Test
  @Simulated
  void aReplicaWithoutRoomForTheFullSyncShouldGoOnFollowing() {
    SimulatedServer master = newMaster();
    SimulatedServer replica = SimulatedServer.startWithDisk(24 << 20, master.replicaOf());
    replica.awaitOffset(master);
    // These keys are in no stream, so only a full sync brings them.
    master.client().text("CONFIG", "SET", "rdbcompression", "no");
    master.client().text("DEBUG", "POPULATE", 30, "large", 1 << 20);

    sendFailingWrite(master);

    eventually(() -> fullSyncs(master) == 2);
    master.client().text("SET", "later", "v");
    replica.awaitOffset(master);
    assertThat(differs(replica)).isTrue();
    assertThat(replica.client().text("GET", "later")).isEqualTo("v");
  }

  @Test
  @Simulated
  void anInterruptedRepairShouldResumeWithoutAPause() {
    SimulatedServer master = newMaster();
    byte[] noise = new byte[500_000];
    new SplittableRandom(1).nextBytes(noise);
    master.client().text("SET", "large", HexFormat.of().formatHex(noise));
    SimulatedServer replica = replicaOf(master);
    master.client().text("CONFIG", "SET", "repl-transfer-max-rate", "200kb");
    sendFailingWrite(master);
    eventually(() -> replica.info("replication").containsKey("master_sync_read_bytes"));
    sleepMillis(2000);

    master.client().text("CLIENT", "KILL", "TYPE", "replica");

    awaitRepair(replica, master);
    assertThat(fullSyncs(master)).isEqualTo(2);
    assertThat(replica.log()).contains("Resuming at byte");
  }

  @Test
  @Simulated
  void aDelayedReplicaShouldKeepItsPastUntilTheDelayIsTurnedOff() {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master, "repl-apply-delay 3600");
    sendFailingWrite(master);
    replica.awaitOffset(master);
    replica.client().text("MILLRACE", "APPLY", "CATCHUP");
    eventually(() -> replica.log().contains(HELD_BACK + "the past"));
    replica.stop();
    master.client().text("FLUSHALL");

    replica.restart();

    replica.awaitOffset(master);
    sleepMillis(15_000);
    assertThat(replica.client().text("GET", "text")).isEqualTo("abc");
    assertThat(fullSyncs(master)).isOne();

    replica.client().text("CONFIG", "SET", "repl-apply-delay", 0);
    awaitRepair(replica, master);
  }

  @Test
  @Simulated
  void aReplicaShouldKeepTheWritesOfItsOwnClients() throws IOException {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master, "replica-read-only no");
    master.stop();
    restartInDoubt(replica);
    replica.client().text("SET", "own", "v");

    master.restart();

    eventually(() -> replica.log().contains(HELD_BACK + "its own writes"));
    assertThat(replica.client().text("GET", "own")).isEqualTo("v");
    assertThat(fullSyncs(master)).isZero();
  }

  @Test
  @Simulated
  void aReplicaOfACacheShouldKeepItsKeys() throws IOException {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master, "repl-sync-less yes");
    master.client().text("SET", "cached", "v");
    replica.awaitOffset(master);

    restartInDoubt(replica);

    eventually(() -> replica.log().contains(HELD_BACK + "its keys"));
    assertThat(replica.client().text("GET", "cached")).isEqualTo("v");
  }

  @Test
  @Simulated
  void l5_aReplicaShouldNotCopyAMasterThatHasACommandInDoubt() throws IOException {
    SimulatedServer master = newMaster();
    SimulatedServer replica = replicaOf(master);
    restartInDoubt(master);
    replica.awaitOffset(master);

    sendFailingWrite(master);

    eventually(() -> replica.log().contains("its master has a command in doubt"));
    replica.awaitOffset(master);
    assertThat(fullSyncs(master)).isZero();
    assertThat(doubts(master)).isOne();
  }

  @Test
  @Simulated
  void l5_aReplicaOfAReplicaShouldWaitUntilThatOneIsRepaired() {
    SimulatedServer master = newMaster();
    SimulatedServer middle = replicaOf(master);
    SimulatedServer last = replicaOf(middle);
    sendFailingWrite(master);
    eventually(() -> fullSyncs(master) == 2);
    awaitRepair(middle, master);
    awaitRepair(last, master);

    // The one in the middle now pauses, and the restart makes the last one ask at once.
    last.stop();
    sendFailingWrite(master);
    last.restart();

    eventually(() -> last.log().contains("its master is a replica that lacks data too"));
    awaitRepair(middle, master);
    awaitRepair(last, master);
  }

  @Test
  @Simulated
  void l5_aRepairShouldSaveADatasetThatTheMasterHasLost() throws IOException {
    SimulatedServer master = newMaster("appendonly no", "save \"\"");
    SimulatedServer replica = replicaOf(master);
    master.stop();
    restartInDoubt(replica);

    master.restart();

    replica.awaitEqual(master);
    assertThat(replica.directory())
        .isDirectoryContaining(file -> String.valueOf(file.getFileName()).startsWith("replaced-"));
  }
}
