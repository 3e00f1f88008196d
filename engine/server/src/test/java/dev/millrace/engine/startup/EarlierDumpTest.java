package dev.millrace.engine.startup;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A dump of the server's own history is kept if it was put back, and replaced if it is the latest.
 */
@Tag("slow")
class EarlierDumpTest {
  private static final String WARNING = "dump.rdb was not loaded";

  private static Path dump(SimulatedServer server) {
    return server.directory().resolve("dump.rdb");
  }

  private static Path note(SimulatedServer server) {
    return server.logDirectory().resolve("ledger/dump");
  }

  private static void run(SimulatedServer server, String commands) {
    for (String command : commands.split(", ", -1)) {
      server.client().text((Object[]) command.split(" ", -1));
      eventually(() -> server.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
      eventually(() -> server.infoNumber("persistence", "rdb_bgsave_in_progress") == 0);
    }
  }

  private static String saved(SimulatedServer server) throws IOException {
    run(server, "INCR counter, SAVE");
    return Files.readString(dump(server), ISO_8859_1);
  }

  private static void restartWith(SimulatedServer server, String dump) throws IOException {
    server.stop();
    Files.writeString(dump(server), dump, ISO_8859_1);
    server.restart();
  }

  private static List<String> kept(SimulatedServer server) throws IOException {
    List<String> contents = new ArrayList<>();
    try (Stream<Path> files = Files.list(server.directory())) {
      for (Path file : files.filter(each -> each.toString().contains(".not-loaded-")).toList()) {
        contents.add(Files.readString(file, ISO_8859_1));
      }
    }
    return contents;
  }

  private static void assertNamesAndKeeps(SimulatedServer server, String dump) throws IOException {
    assertThat(server.log()).contains(WARNING);
    run(server, "SAVE, SAVE");
    assertThat(kept(server)).containsExactly(dump);
  }

  private static void assertSetsNothingAside(SimulatedServer server) throws IOException {
    run(server, "SAVE");
    assertThat(server.log()).doesNotContain(WARNING);
    assertThat(kept(server)).isEmpty();
  }

  /**
   * The dump as a release up to 0.7.0 wrote it. Its checksum is wrong, but only its header is read.
   */
  private static String ofEarlierRelease(String dump) {
    return dump.replace("millrace-dump-noted", "another-field-there");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DEL counter, SAVE",
        "DEL counter, BGSAVE",
        "BGREWRITEAOF, DEL counter, SAVE",
        "FLUSHALL, SAVE",
        "SAVE"
      })
  @Simulated
  void anEarlierDumpShouldBeNamedAndKeptAfter(String commands) throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes");
    String earlier = saved(server);
    run(server, commands);
    restartWith(server, earlier);
    server.kill();
    server.restart();

    assertNamesAndKeeps(server, earlier);
  }

  @ParameterizedTest
  @ValueSource(strings = {"appendonly yes", "appendonly no"})
  @Simulated
  void anEarlierDumpThatIsPutBackWhileTheServerRunsShouldSurviveTheNextSave(String directive)
      throws IOException {
    SimulatedServer server = SimulatedServer.start(directive);
    String earlier = saved(server);
    saved(server);
    Files.writeString(dump(server), earlier, ISO_8859_1);
    run(server, "SAVE");

    assertThat(kept(server)).containsExactly(earlier);
  }

  @Test
  @Simulated
  void aDumpOfTheReplicaShouldBeKeptByAMasterThatHasNeverSaved() throws IOException {
    SimulatedServer master = SimulatedServer.start("appendonly yes", "save \"\"");
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    run(master, "SET k v");
    replica.awaitOffset(master);
    run(replica, "SAVE");
    String nightly = Files.readString(dump(replica), ISO_8859_1);
    restartWith(master, nightly);

    assertNamesAndKeeps(master, nightly);
  }

  @Test
  @Simulated
  void theLatestDumpShouldBeReplacedAfterAFullSync() throws IOException {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start("appendonly yes", "save \"\"");
    saved(replica);
    replica.follow(master);
    replica.stop();
    replica.restart();

    assertSetsNothingAside(replica);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void theLatestDumpShouldBeReplacedAfterACrashAtAnyPointOfASave(boolean cutsPower)
      throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "appendfsync always");
    Device device = server.disk.device();
    SplittableRandom random = new SplittableRandom(1);
    int step = 0;
    for (boolean wasInterrupted = true; wasInterrupted; step++) {
      saved(server);
      sleepMillis(2000);
      device.hangAfter(step);
      server.client().text("BGSAVE");
      sleepMillis(200);
      wasInterrupted = server.infoNumber("persistence", "rdb_bgsave_in_progress") == 1;
      server.kill();
      device.repair();
      if (cutsPower) {
        server.disk.cutPower(random);
      }
      server.restart();
      assertSetsNothingAside(server);
    }
    assertThat(step).isGreaterThan(8);
  }

  @Test
  @Simulated
  void aNoteThatCouldNotBeWrittenShouldBeWrittenLater() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    saved(server);
    Files.createDirectory(note(server).resolveSibling("dump.tmp"));
    String latest = saved(server);
    assertThat(server.log()).contains("Cannot write " + note(server));
    restartWith(server, latest);
    assertSetsNothingAside(server);
  }

  @Test
  @Simulated
  void theLatestDumpShouldBeKeptIfTheAofHasLostItsWrites() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendfsync no");
    run(server, "SET k fsynced");
    server.stop();
    server.restart();
    String aof = server.logDirectory().toString();
    Path segment = server.logDirectory().resolve(server.disk.list(aof).lastKey());
    byte[] fsynced = Files.readAllBytes(segment);
    String complete = saved(server);
    server.kill();
    Files.write(segment, fsynced);
    server.restart();
    server.kill();
    server.restart();

    assertNamesAndKeeps(server, complete);
  }

  @Test
  @Simulated
  void aDumpWithWritesThatTheAofLacksShouldBeLoaded() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    saved(server);
    server.stop();
    server.restart("appendonly no");
    saved(server);
    server.stop();
    server.restart();

    assertThat(server.client().text("GET", "counter")).isEqualTo("2");
    assertSetsNothingAside(server);
  }

  @Test
  @Simulated
  void theLatestDumpShouldBeReplacedAfterTheAofWasTurnedOnAgain() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    saved(server);
    run(server, "CONFIG SET appendonly no, INCR counter, SAVE, CONFIG SET appendonly yes");
    server.stop();
    server.restart();

    assertSetsNothingAside(server);
  }

  @Test
  @Simulated
  void aDumpAtOffsetZeroThatAnEarlierReleaseHasNotedShouldBeReplaced() throws IOException {
    SimulatedServer other = SimulatedServer.start();
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    restartWith(server, saved(other));
    run(server, "SAVE");
    server.stop();
    String fingerprint = Files.readString(note(server)).split(" ", -1)[0];
    Files.delete(note(server));
    Files.writeString(server.directory().resolve("appendonlydir.dump"), fingerprint + "\n");
    server.restart();

    assertSetsNothingAside(server);
  }

  @Test
  @Simulated
  void theLatestDumpShouldBeReplacedAfterSavesUnderAnotherName() throws IOException {
    SimulatedServer server =
        SimulatedServer.start("appendonly yes", "save \"\"", "enable-protected-configs yes");
    saved(server);
    run(server, "CONFIG SET dbfilename b.rdb, SAVE, CONFIG SET dbfilename dump.rdb, SAVE");
    run(server, "CONFIG SET dbfilename b.rdb, SAVE");
    assertThat(server.directory().resolve("b.rdb")).exists();
    assertSetsNothingAside(server);
  }

  @Test
  @Simulated
  void aDumpOfTheOwnHistoryShouldBeKeptIfTheAofHasNoNote() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    String earlier = ofEarlierRelease(saved(server));
    saved(server);
    Files.delete(note(server));
    restartWith(server, earlier);
    assertNamesAndKeeps(server, earlier);
  }

  @Test
  @Simulated
  void aDumpThatAnEarlierReleaseSavedAfterTheNoteShouldBeKept() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly yes", "save \"\"");
    saved(server);
    String note = Files.readString(note(server));
    saved(server);
    String latest = ofEarlierRelease(saved(server));
    Files.writeString(note(server), note);
    restartWith(server, latest);
    assertNamesAndKeeps(server, latest);
  }
}
