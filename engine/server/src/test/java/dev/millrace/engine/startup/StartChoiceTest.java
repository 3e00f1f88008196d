package dev.millrace.engine.startup;

import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which dataset a start serves, from the files that servers and operators leave. */
@Tag("slow")
class StartChoiceTest {
  /** Saved in the year 1970, with {@code k} set to {@code v}. */
  private static final String RDB = "REDIS0012\372\5ctime\0011\0\1k\1v\377" + "\0".repeat(8);

  private static Path dump(SimulatedServer server) {
    return server.directory().resolve("dump.rdb");
  }

  private static SimulatedServer start(String commands) {
    SimulatedServer server = SimulatedServer.start("appendfsync always");
    run(server, commands);
    return server;
  }

  private static void run(SimulatedServer server, String commands) {
    for (String command : commands.split(", ", -1)) {
      server.client().text((Object[]) command.split(" ", -1));
    }
  }

  private static String valueAfterRestart(SimulatedServer server, String... directives) {
    server.restart(directives);
    return server.client().text("GET", "k");
  }

  private static void cutPower(SimulatedServer server) {
    server.kill();
    server.disk.cutPower(new SplittableRandom(1));
  }

  @Test
  @Simulated
  void aDumpThatIsPutBackShouldStopTheStartUntilTheOperatorHasChosen() throws IOException {
    SimulatedServer server = start("SET k night, SAVE");
    byte[] night = Files.readAllBytes(dump(server));
    run(server, "FLUSHALL, SET k day");
    server.stop();
    Files.write(dump(server), night);

    assertThat(server.refusedRestart())
        .contains("cannot tell whether", "dump.rdb", "appendonlydir", "Move away");
    assertThat(valueAfterRestart(server, "appendonly yes")).isEqualTo("day");
    server.kill();
    assertThat(valueAfterRestart(server)).isEqualTo("day");
    server.kill();
    Files.move(server.logDirectory(), server.directory().resolve("away"));
    assertThat(valueAfterRestart(server)).isEqualTo("night");
  }

  @Test
  @Simulated
  void anAofThatIsPutBackShouldNotLoseToTheDumpThatContinuesIt() throws IOException {
    SimulatedServer server = start("SET k night, SAVE");
    server.stop();
    SimulatedDisk night = server.disk.snapshot();
    server.restart();
    run(server, "SET k mistake");
    server.stop();
    byte[] mistake = Files.readAllBytes(dump(server));
    server.disk.restore(night);
    Files.write(dump(server), mistake);

    assertThat(server.refusedRestart()).contains("cannot tell whether");
    Files.delete(dump(server));
    assertThat(valueAfterRestart(server)).isEqualTo("night");
  }

  private static byte[] laterDumpOfAnotherServer(String commands) throws IOException {
    sleepMillis(3000);
    return Files.readAllBytes(dump(start(commands + ", SAVE")));
  }

  @Test
  @Simulated
  void aNewerDumpShouldStopAMasterButNoReplica() throws IOException {
    SimulatedServer server = start("SET k own");
    server.stop();
    Files.write(dump(server), laterDumpOfAnotherServer("SET k foreign"));

    assertThat(server.refusedRestart()).contains("cannot tell whether");
    assertThat(valueAfterRestart(server, "replicaof " + NOWHERE + " 1")).isEqualTo("own");
  }

  @Test
  @Simulated
  void aReplicaShouldNotRefuseToIgnoreItsAof() {
    SimulatedServer server = start("SET k saved, SAVE, SET k later");
    server.kill();

    assertThat(valueAfterRestart(server, "appendonly no", "replicaof " + NOWHERE + " 1"))
        .isEqualTo("saved");
  }

  @Test
  @Simulated
  void aForeignDumpWithoutKeysShouldNeverCount() throws IOException {
    SimulatedServer server = start("SET k own");
    server.stop();
    Files.write(dump(server), laterDumpOfAnotherServer("PING"));

    assertThat(server.refusedRestart("appendonly no")).contains("appendonly no would ignore");
    assertThat(valueAfterRestart(server)).isEqualTo("own");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void aDumpThatAppearsBesideARunningServerShouldBeKeptOnceAndThenKeptCurrent(boolean crashes)
      throws IOException {
    SimulatedServer server = start("SET k own");
    Files.writeString(dump(server), RDB, ISO_8859_1);
    if (crashes) {
      sleepMillis(2000);
      server.kill();
      server.restart();
    }
    server.stop();

    assertThat(Files.readString(dump(server), ISO_8859_1)).contains("own");
    assertThat(server.disk.list("/data").keySet()).anyMatch(name -> name.contains("not-loaded"));
    assertThat(valueAfterRestart(server)).isEqualTo("own");
    server.stop();
    Files.writeString(dump(server), RDB, ISO_8859_1);
    assertThat(server.refusedRestart()).contains("cannot tell whether");
  }

  @Test
  @Simulated
  void turningTheAofOnShouldNotEndTheSavesThatTheConfigurationReliesOn() {
    SimulatedServer server = SimulatedServer.start("appendonly no");
    run(server, "SET k old, CONFIG SET appendonly yes");
    sleepMillis(2000);
    run(server, "SET k new");
    server.stop();

    assertThat(valueAfterRestart(server)).isEqualTo("new");
  }

  @Test
  @Simulated
  void pingsAndPublishedMessagesShouldNotCountAsWritesThatTheDumpLacks() {
    SimulatedServer server = start("SET k saved");
    SimulatedServer.start().follow(server);
    run(server, "SAVE");
    long saved = server.offset();
    run(server, "PUBLISH news hello");
    sleepMillis(15_000);
    assertThat(server.offset()).isGreaterThan(saved);
    server.kill();

    assertThat(valueAfterRestart(server, "appendonly no")).isEqualTo("saved");
  }

  @Test
  @Simulated
  void aDumpShouldReplaceAnAofThatCouldNotBeMarked() throws IOException {
    SimulatedServer server = SimulatedServer.start();
    run(server, "SET k old");
    Path ledger = server.logDirectory().resolve("ledger");
    server.disk.device().fail(Device.Operation.WRITE);
    server.connect().send("SET", "other", "v");
    eventually(() -> server.log().contains("cannot start a new AOF"));
    server.disk.device().repair();
    server.connect().send("SHUTDOWN", "SAVE");
    assertThat(server.awaitExitStatus()).isOne();
    Files.delete(ledger.resolve("abandoned"));

    server.restart("appendonly yes");
    assertThat(server.client().text("GET", "other")).isEqualTo("v");

    // The new AOF counts from offset 0, and must not look older for lack of a ledger.
    run(server, "SET k x");
    server.kill();
    server.disk.remove(server.logDirectory().toString(), "ledger");
    assertThat(valueAfterRestart(server, "appendonly yes")).isEqualTo("x");
  }

  @Test
  @Simulated
  void aMasterShouldStartWithoutAWriteOfItsAofOnlyIfItMaySkipIt() throws IOException {
    SimulatedServer server = start("SET k old");
    server.stop();
    Files.writeString(
        lastSegment(server),
        "*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\nnew\r\n$5\r\nLATER\r\n",
        StandardOpenOption.APPEND);

    for (int i = 0; i < 2; i++) {
      assertThat(server.refusedRestart()).contains("'SET'", "skip-unsupported-types");
    }
    assertThat(valueAfterRestart(server, "skip-unsupported-types yes")).isEqualTo("old");
    run(server, "BGREWRITEAOF");
    sleepMillis(2000);
    server.stop();
    assertThat(valueAfterRestart(server)).isEqualTo("old");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET k new", "SET k old, SAVE, SET k new"})
  @Simulated
  void appendonlyNoShouldNotIgnoreWritesThatOnlyTheAofHas(String commands) {
    SimulatedServer server = start(commands);
    server.kill();

    assertThat(server.refusedRestart("appendonly no")).contains("appendonly no would ignore");
    server.restart("appendonly yes");
    run(server, "CONFIG SET appendonly no, SAVE");
    server.stop();
    assertThat(valueAfterRestart(server, "appendonly no")).isEqualTo("new");
  }

  @Test
  @Simulated
  void theAofShouldLoadBesideItsOwnDumpAfterACrashAPowerFailureAFullDiskAndAnUpgrade()
      throws IOException {
    SimulatedServer server = start("SET k 0, SAVE, INCR k");
    server.kill();
    assertThat(valueAfterRestart(server)).isEqualTo("1");

    run(server, "SAVE, INCR k");
    cutPower(server);
    assertThat(valueAfterRestart(server)).isEqualTo("2");

    run(server, "INCR k");
    server.disk.fillUpTo(0);
    server.stop();
    assertThat(valueAfterRestart(server)).isEqualTo("3");

    server.disk.freeForeignSpace();
    run(server, "SAVE");
    server.kill();
    Files.delete(server.logDirectory().resolve("ledger/dump"));
    assertThat(valueAfterRestart(server)).isEqualTo("3");
  }

  @Test
  @Simulated
  void anOldDumpThatAnEarlierReleaseHasLeftShouldStopNoStart() throws IOException {
    SimulatedServer server = start("SET k new");
    server.stop();
    Files.writeString(dump(server), RDB, ISO_8859_1);
    Files.delete(server.logDirectory().resolve("ledger/dump"));

    for (int i = 0; i < 2; i++) {
      assertThat(valueAfterRestart(server)).isEqualTo("new");
      server.kill();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void anAofThatWasTurnedOffShouldNotStopTheNextStart(boolean isDiskFull) {
    SimulatedServer server = start("SET k saved, SAVE");
    if (isDiskFull) {
      server.disk.fillUpTo(0);
    }
    run(server, "CONFIG SET appendonly no, SET k later");
    sleepMillis(2000);
    cutPower(server);

    assertThat(valueAfterRestart(server, "appendonly no")).isEqualTo("saved");
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  @Simulated
  void aDumpThatAShutdownSavedInPlaceOfAFailedAofShouldBeLoaded(String setting) {
    SimulatedServer server = SimulatedServer.start();
    run(server, "SET k old");
    server.disk.device().fail(Device.Operation.WRITE);
    server.connect().send("SET", "k", "new");
    eventually(() -> server.log().contains("cannot start a new AOF"));
    server.disk.device().repair();
    server.connect().send("SHUTDOWN", "SAVE");
    assertThat(server.awaitExitStatus()).isOne();

    assertThat(valueAfterRestart(server, setting)).isEqualTo("new");
    server.stop();
    assertThat(valueAfterRestart(server, setting)).isEqualTo("new");
  }

  @Test
  @Simulated
  void anAofThatWasTurnedOnAgainShouldCountAgain() {
    SimulatedServer server = start("CONFIG SET appendonly no, CONFIG SET appendonly yes, SET k v");
    sleepMillis(2000);
    server.kill();

    assertThat(server.refusedRestart("appendonly no")).contains("appendonly no would ignore");
  }

  @Test
  @Simulated
  void aCrashAtAnyStepOfAStartShouldNotBringBackAPreviousAof() throws IOException {
    for (int step = 0; step < 16; step++) {
      SimulatedServer server = start("SET k old, SAVE");
      server.stop();
      server.restart("appendonly no");
      run(server, "SET k new");
      server.stop();
      Files.delete(server.logDirectory().resolve("ledger/abandoned"));
      Files.move(server.logDirectory(), server.directory().resolve("appendonlydir.previous"));

      server.disk.device().hangAfter(step);
      server.launch("appendonly yes");
      sleepMillis(500);
      server.kill();
      server.disk.device().repair();

      assertThat(valueAfterRestart(server, "appendonly yes")).isEqualTo("new");
      server.kill();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void withoutItsFsyncedEndAMasterShouldRefuseToStartAndAReplicaShouldResume(boolean isWholeFile)
      throws IOException {
    SimulatedServer master = start("SET k old");
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    run(master, "SET k new");
    replica.awaitOffset(master);

    stopAndLoseEnd(replica, isWholeFile);
    replica.restart(master.replicaOf());
    replica.awaitLink();
    replica.awaitEqual(master);

    stopAndLoseEnd(master, isWholeFile);
    for (int i = 0; i < 2; i++) {
      assertThat(master.refusedRestart()).contains("millrace aof truncate");
    }
  }

  private static void stopAndLoseEnd(SimulatedServer server, boolean isWholeFile)
      throws IOException {
    server.stop();
    Path last = lastSegment(server);
    if (isWholeFile) {
      Files.delete(last);
    } else {
      Files.write(last, Arrays.copyOf(Files.readAllBytes(last), 10));
    }
  }

  private static Path lastSegment(SimulatedServer server) {
    String last = server.disk.list(server.logDirectory().toString()).lastKey();
    assertThat(last).startsWith("stream-");
    return server.logDirectory().resolve(last);
  }

  @Test
  @Simulated
  void aStockAofBesideADumpShouldNeedAChoice() throws IOException {
    SimulatedServer server = SimulatedServer.start();
    server.stop();
    Files.move(server.logDirectory(), server.directory().resolve("away"));
    Files.writeString(dump(server), RDB, ISO_8859_1);
    Files.writeString(
        server.directory().resolve("appendonly.aof"),
        "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\naof\r\n");

    assertThat(server.refusedRestart()).contains("redis-server may have run without that AOF");
    assertThat(valueAfterRestart(server, "appendonly yes")).isEqualTo("aof");
    server.kill();
    assertThat(valueAfterRestart(server)).isEqualTo("aof");
  }

  @Test
  @Simulated
  void besideAnAofADumpShouldFollowTheSavePointsOnlyIfTheyAreSetOrItExists() throws IOException {
    SimulatedServer server = start("SET k v, FLUSHALL, SET k v");
    sleepMillis(2000);
    server.stop();
    assertThat(dump(server)).doesNotExist();

    server.restart("save 2 1");
    run(server, "SET k first");
    eventually(() -> Files.exists(dump(server)));
    server.kill();

    server.restart();
    run(server, "FLUSHALL");
    eventually(() -> !Files.readString(dump(server), ISO_8859_1).contains("first"));
    run(server, "SET k second");
    server.stop();
    assertThat(Files.readString(dump(server), ISO_8859_1)).contains("second");
  }

  @Test
  @Simulated
  void aFailedSavePointBesideAnAofShouldStopNeitherWritesNorAShutdown() throws IOException {
    SimulatedServer server = SimulatedServer.start("save 1 1");
    Files.createDirectories(dump(server).resolve("in-the-way"));
    run(server, "SET k v");
    eventually(() -> server.infoField("persistence", "rdb_last_bgsave_status").equals("err"));
    sleepMillis(70_000);

    run(server, "SET k later");
    server.stop();
    assertThat(valueAfterRestart(server)).isEqualTo("later");
  }

  @Test
  @Simulated
  void aSavePointBesideAnAofShouldWaitWhileSpaceIsShort() {
    SimulatedServer server = SimulatedServer.start("save 5 1", "rdbcompression no");
    run(server, "SET k " + "v".repeat(1_000_000));
    server.disk.fillUpTo(1_500_000);
    sleepMillis(10_000);
    assertThat(dump(server)).doesNotExist();

    server.disk.freeForeignSpace();
    eventually(() -> Files.exists(dump(server)));
  }
}
