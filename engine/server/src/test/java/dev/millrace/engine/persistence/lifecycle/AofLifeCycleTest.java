package dev.millrace.engine.persistence.lifecycle;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the AOF of a simulated server handles temporary disk errors, promotions and shutdowns.
 */
class AofLifeCycleTest {

  private static final String SMALL_SEGMENTS = "aof-segment-size 4kb";

  private static Set<String> files(SimulatedServer server) {
    return server.disk.list("/data/appendonlydir").keySet();
  }

  private static String writeUntilRefused(SimulatedServer server) {
    String[] reply = {""};
    eventually(() -> {
      reply[0] = server.tryWrite("RPUSH", "list", "v".repeat(3000));
      return reply[0].startsWith("-");
    });
    return reply[0];
  }

  private static void assertRecovers(SimulatedServer server) {
    server.disk.device().repair();
    eventually(() -> server.client().wire("SET", "k", "v").equals("+OK\r\n"));
    String digest = server.digest();
    server.stop();
    server.disk.cutPower(new SplittableRandom(1));
    server.restart();
    assertThat(server.digest()).isEqualTo(digest);
  }

  private static SimulatedServer writableReplicaOf(SimulatedServer master) {
    SimulatedServer replica = SimulatedServer.start("replica-read-only no");
    master.client().text("SET", "orders", 100);
    replica.follow(master);
    assertThat(replica.client().wire("INCRBY", "orders", 5)).isEqualTo(":105\r\n");
    return replica;
  }

  @Test
  @Simulated
  void shouldRecoverFromFileDescriptorExhaustionWithoutARewrite() {
    SimulatedServer server = SimulatedServer.start(SMALL_SEGMENTS);
    server.disk.device().exhaustDescriptors();

    assertThat(writeUntilRefused(server)).contains("MISCONF", "Too many open files");

    assertRecovers(server);
    assertThat(server.log()).doesNotContain("started a new AOF");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void aSegmentShouldGoOnIfNoFileCanBeOpened(boolean isRewrittenThere) {
    SimulatedServer server = SimulatedServer.start(SMALL_SEGMENTS);
    server.client().text("SET", "k", "first");
    sleepMillis(2000);
    server.disk.device().exhaustDescriptors();

    assertThat(server.tryWrite("SET", "k", "v".repeat(5000))).isEqualTo("+OK\r\n");
    if (isRewrittenThere) {
      server.disk.device().repair();
      server.client().text("BGREWRITEAOF");
      eventually(() -> server.log().contains("wrote an AOF base at offset " + server.offset()));
    }
    assertThat(server.tryWrite("SET", "k", "later")).isEqualTo("+OK\r\n");

    server.kill();
    server.disk.device().repair();
    server.restart();
    assertThat(server.client().text("GET", "k")).isEqualTo("later");
  }

  @Test
  @Simulated
  void aPromotionShouldWaitUntilFileDescriptorsAreAvailable() {
    SimulatedServer replica = SimulatedServer.start("appendfsync always");
    replica.follow(SimulatedServer.start());
    replica.disk.device().exhaustDescriptors();

    replica.connect().send("REPLICAOF", "NO", "ONE");
    sleepMillis(3000);

    assertThat(replica.log()).contains("NO_DESCRIPTORS").doesNotContain("FAILED");
    assertThat(replica.directory().resolve("appendonlydir/ledger.old")).doesNotExist();
    assertRecovers(replica);
  }

  @Test
  @Simulated
  void aRecreatedAofDirectoryShouldSurviveAPowerFailure() {
    SimulatedServer server = SimulatedServer.start(SMALL_SEGMENTS);
    server.disk.device().exhaustDescriptors();
    server.disk.remove("/data", "appendonlydir");
    String _ = writeUntilRefused(server);

    assertRecovers(server);
  }

  @Test
  @Simulated
  void aRefusedWriteShouldNameTheLatestCauseAndNoPath() {
    String refusal = "MISCONF Errors writing to the AOF file: ";
    SimulatedServer server = SimulatedServer.start(SMALL_SEGMENTS);
    Device device = server.disk.device();
    device.fail(Device.Operation.CREATE, () -> new AccessDeniedException("/data/file"));
    assertThat(writeUntilRefused(server)).endsWith(refusal + "Permission denied\r\n");
    sleepMillis(5000);
    assertThat(writeUntilRefused(server)).endsWith(refusal + "Permission denied\r\n");

    device.fail(
        Device.Operation.CREATE,
        () -> new FileSystemException("/data/file", null, "Read-only file system"));
    sleepMillis(60_000);
    assertThat(writeUntilRefused(server)).endsWith(refusal + "Read-only file system\r\n");

    assertRecovers(server);
    device.fail(Device.Operation.WRITE);
    assertThat(writeUntilRefused(server)).endsWith(refusal + "Input/output error\r\n");
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "FSYNC", "CREATE", "RENAME"})
  @Simulated
  void aTemporaryIoErrorShouldLoseNoWrites(Device.Operation failing) {
    SimulatedServer master = SimulatedServer.start(SMALL_SEGMENTS);
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    master.disk.device().fail(failing);

    assertThat(writeUntilRefused(master)).contains("MISCONF", "Input/output error");
    sleepMillis(5000);
    assertThat(master.infoField("persistence", "aof_last_write_status")).isEqualTo("err");

    assertRecovers(master);
    eventually(() -> replica.digest().equals(master.digest()));
    assertThat(master.infoNumber("stats", "sync_full")).isZero();
  }

  @Test
  @Simulated
  void aReplicaShouldSurviveADiskErrorDuringFullSync() {
    SimulatedServer master = SimulatedServer.start();
    master.client().text("SET", "k", "v");
    SimulatedServer replica = SimulatedServer.start();
    replica.disk.device().fail(Device.Operation.DELETE);
    replica.client().text("REPLICAOF", master.host.address(), master.port());
    eventually(() -> replica.log().contains("Cannot replace the AOF"));
    master.client().text("SET", "k", "later");

    replica.disk.device().repair();
    eventually(() -> replica.infoField("replication", "master_link_status").equals("up"));
    replica.stop();
    replica.restart();

    assertThat(replica.client().text("GET", "k")).isEqualTo("later");
  }

  @Test
  @Simulated
  void aReplicaPromotedDuringAFullSyncShouldDelayWritesUntilItHasANewAof() {
    SimulatedServer master = SimulatedServer.start();
    master.client().text("SET", "large", "v".repeat(100_000));
    SimulatedServer replica = SimulatedServer.start("appendfsync always");
    RespClient client = replica.client();
    replica.disk.device().slowDown(100);
    client.text("REPLICAOF", master.host.address(), master.port());
    while (files(replica).stream().noneMatch(name -> name.startsWith("restart-"))) {
      sleepMillis(1);
    }
    client.text("REPLICAOF", "NO", "ONE");
    client.text("SET", "own", "v");

    assertThat(replica.log()).contains("started a new AOF");
  }

  @Test
  @Simulated
  void aMasterWithAFullDiskShouldServeAFullSyncFromMemory() {
    SimulatedServer master = SimulatedServer.start();
    master.disk.fillUpTo(0);
    assertThat(writeUntilRefused(master)).contains("MISCONF");
    SimulatedServer replica = SimulatedServer.start();

    replica.follow(master);

    replica.awaitEqual(master);
    assertThat(master.log()).contains("for a full sync to memory");
  }

  /** Has left its full AOF behind, and has accepted a write without it. */
  private static SimulatedServer withAofTurnedOffOnAFullDisk() {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    server.client().text("SET", "key", "fsynced");
    server.client().call("WAITAOF", 1, 0, 0);
    server.disk.fillUpTo(0);
    assertThat(writeUntilRefused(server)).contains("MISCONF");
    server.client().text("CONFIG", "SET", "appendonly", "no");
    sleepMillis(3000);
    server.client().text("SET", "key", "later");
    return server;
  }

  private static void crashBeforeTheFirstBase(SimulatedServer server) {
    server.client().text("CONFIG", "SET", "rdb-key-save-delay", 60_000_000, "appendonly", "yes");
    sleepMillis(5000);
    assertThat(server.log()).doesNotContain("can be deleted");
    server.kill();
    server.disk.freeForeignSpace();
    server.restart();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void l5_anAofShouldBeLoadedUntilItsSuccessorHasABase(boolean hasRoom) {
    SimulatedServer server = withAofTurnedOffOnAFullDisk();
    if (hasRoom) {
      server.disk.freeForeignSpace();
    }

    crashBeforeTheFirstBase(server);

    assertThat(server.client().text("GET", "key")).isEqualTo("fsynced");
  }

  @Test
  @Simulated
  void aLaterDumpShouldBeLoadedInsteadOfAnAofWhoseSuccessorHasNoBase() {
    SimulatedServer server = withAofTurnedOffOnAFullDisk();
    server.disk.freeForeignSpace();
    server.client().text("SAVE");

    crashBeforeTheFirstBase(server);

    assertThat(server.client().text("GET", "key")).isEqualTo("later");
  }

  @Test
  @Simulated
  void anAofShouldBeCalledDispensableOnceItsSuccessorHasABase() {
    SimulatedServer server = withAofTurnedOffOnAFullDisk();
    server.disk.freeForeignSpace();

    server.client().text("CONFIG", "SET", "appendonly", "yes");

    eventually(() -> server.log().contains("can be deleted"));
    server.kill();
    server.restart();
    assertThat(server.client().text("GET", "key")).isEqualTo("later");
  }

  @Test
  @Simulated
  void aPromotedReplicaShouldRefuseWritesOnAFullDisk() {
    SimulatedServer replica = writableReplicaOf(SimulatedServer.start());
    replica.disk.fillUpTo(0);
    replica.client().text("REPLICAOF", "NO", "ONE");
    assertThat(writeUntilRefused(replica)).contains("MISCONF");

    replica.disk.freeForeignSpace();

    assertRecovers(replica);
  }

  @Test
  @Simulated
  void l5_aTransactionThatPromotesAWritableReplicaShouldNotBeAppendedToItsOldAof() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = writableReplicaOf(master);
    replica.disk.device().fail(Device.Operation.RENAME);
    RespClient client = replica.client();
    client.text("MULTI");
    client.text("SET", "own", "v");
    client.text("REPLICAOF", "NO", "ONE");
    client.send("EXEC");
    sleepMillis(100);
    replica.kill();
    replica.disk.device().repair();

    replica.restart(master.replicaOf());

    assertThat(replica.client().call("GET", "own")).isNull();
  }

  @Test
  @Simulated
  void aCorruptionWarningShouldPersistUntilAFullSync() throws IOException {
    SimulatedServer server = SimulatedServer.start(SMALL_SEGMENTS);
    server.client().text("SET", "k", "v");
    server.stop();
    Files.createFile(server.directory().resolve("appendonlydir/doubt-23"));
    server.restart();
    server.disk.device().fail(Device.Operation.FSYNC);
    String _ = writeUntilRefused(server);
    assertRecovers(server);
    assertThat(server.infoNumber("persistence", "aof_doubtful_commands")).isOne();

    server.follow(SimulatedServer.start());

    eventually(() -> server.infoNumber("persistence", "aof_doubtful_commands") == 0);
  }

  @Test
  @Simulated
  void aKeyRecreatedAfterExpiringDuringDowntimeShouldSurviveARestart() {
    SimulatedServer server = SimulatedServer.start("appendonly no");
    server.client().text("SET", "counter", 41, "PX", 1000);
    server.client().text("SAVE");
    server.kill();
    sleepMillis(2000);
    server.restart("appendonly yes");
    assertThat(server.client().wire("INCR", "counter")).isEqualTo(":1\r\n");

    server.stop();
    server.restart("appendonly yes");

    assertThat(server.client().text("GET", "counter")).isEqualTo("1");
  }

  @Test
  @Simulated
  void l5_aPromotedWritableReplicaShouldKeepFsyncedWrites() {
    SimulatedServer replica = writableReplicaOf(SimulatedServer.start());
    RespClient client = replica.client();
    client.text("REPLICAOF", "NO", "ONE");
    client.call("INCR", "orders");
    assertThat(client.wire("WAITAOF", 1, 0, 0)).startsWith("*2\r\n:1\r\n");

    replica.kill();
    replica.disk.cutPower(new SplittableRandom(1));
    replica.restart();

    assertThat(replica.client().text("GET", "orders")).isEqualTo("106");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void l5_aPromotedWritableReplicaShouldRefusePartialResyncs(boolean byRestart) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = writableReplicaOf(master);
    SimulatedServer sibling = SimulatedServer.start();
    sibling.follow(master);
    master.kill();
    if (byRestart) {
      replica.client().text("BGREWRITEAOF");
      eventually(() -> replica.log().contains("wrote an AOF base"));
      replica.stop();
      replica.restart();
    } else {
      replica.client().text("REPLICAOF", "NO", "ONE");
    }

    sibling.follow(replica);

    assertThat(sibling.client().text("GET", "orders")).isEqualTo("105");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SAVE", "NOSAVE"})
  @Simulated
  void aForcedShutdownShouldNotWaitForAHungDisk(String saving) {
    SimulatedServer server = SimulatedServer.start();
    server.disk.device().hangAfter(0);
    assertThat(server.tryWrite("SET", "k", "v")).isEmpty();

    server.connect().send("SHUTDOWN", saving, "FORCE");
    sleepMillis(6000);

    assertThat(server.isAlive()).isFalse();
    assertThat(server.awaitExitStatus()).isOne();
  }

  @Test
  @Simulated
  void aForcedShutdownShouldWaitForASlowSave() {
    SimulatedServer server = SimulatedServer.start("appendonly no", "rdbcompression no");
    server.client().text("DEBUG", "POPULATE", 1000, "key", 5000);
    // Only the writes are slow, because one fsync of more than 5 s counts as a hung disk.
    server.disk.device().delay(Device.Operation.WRITE, Duration.ofSeconds(1));

    server.connect().send("SHUTDOWN", "SAVE", "FORCE");
    sleepMillis(6000);

    assertThat(server.isAlive()).isTrue();
    assertThat(server.awaitExitStatus()).isZero();
  }

  @Test
  @Simulated
  void shutdownWithAnUnrepairedAofShouldExitWithStatus1() {
    SimulatedServer server = SimulatedServer.start();
    server.client().text("SET", "k", "v".repeat(4000));
    sleepMillis(1500);
    server.disk.fillUpTo(0);
    String segment =
        files(server).stream().filter(name -> name.startsWith("stream-")).findFirst().orElseThrow();
    assertThat(server.disk.corrupt("/data/appendonlydir", segment, true, new SplittableRandom(1)))
        .isTrue();
    while (!server.log().contains("is corrupt")) {
      sleepMillis(1);
    }
    sleepMillis(50);
    server.client().send("SHUTDOWN", "NOSAVE");
    assertThat(server.awaitExitStatus()).as(server.log()).isOne();
  }
}
