package dev.millrace.tools.aof;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.GapName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.Waits;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;

/**
 * Tests the tools on a replica that has loaded its master's base first. Its directory is copied
 * while the gap is open, when a part of it is fetched, and once it is closed.
 */
@Tag("server")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GapTest {
  private static final String OPEN = "open";
  private static final String PARTLY_FETCHED = "partly-fetched";
  private static final String JOINED = "joined";
  private static final String BACKUP = "backup";
  private static final String GAP = "are a gap: this replica loaded its master's base first";
  private static final int FILLERS = 60;

  /** The end of a second in which the master has set {@code key} to this value. */
  private record Step(String value, long offset, long second) {
    String time() {
      return "@" + second;
    }
  }

  @TempDir static Path root;

  /** Two before the outage, three within it, and one after it. */
  private final List<Step> steps = new ArrayList<>();

  private final List<CommandLineRun> runsDuringFetch = new ArrayList<>();
  private final CompletableFuture<CommandLineRun> waitingBackup = new CompletableFuture<>();
  private long leftAt;
  private long baseAt;
  private long fullSyncsOfReplica;
  private int copies;

  private static String field(Jedis client, String name) {
    return client.info().replaceAll("(?s).*\n" + name + ":(\\S+).*", "$1");
  }

  private static long offsetOf(LiveServer server) {
    return Long.parseLong(field(server.client(), "master_repl_offset"));
  }

  private static void awaitField(LiveServer server, String name, Object value) {
    Waits.until(name, () -> assertThat(field(server.client(), name)).isEqualTo("" + value));
  }

  private static LiveServer start(String name) throws Exception {
    return new LiveServer(
        Files.createDirectory(root.resolve(name)),
        ("--aof-segment-size 64kb --repl-backlog-size 16kb --repl-skip-replay always"
                + " --repl-ping-replica-period 3600 --repl-diskless-sync-delay 0")
            .split(" "));
  }

  private void step(LiveServer master, int fillers, String datedBy) throws IOException {
    for (int i = 0; i < fillers; i++) {
      master.client().set("filler", "v".repeat(2000));
    }
    String value = "value" + steps.size();
    master.client().set("key", value);
    long offset = offsetOf(master);
    long second = recordedMillis(datedBy, offset) / 1000;
    steps.add(new Step(value, offset, second));
    Waits.pause(Math.max(0, (second + 1) * 1000 + 50 - System.currentTimeMillis()));
  }

  private static long recordedMillis(String server, long offset) throws IOException {
    WriteTimesFile times = new WriteTimesFile(root.resolve(server).resolve(Branch.DIRECTORY));
    Waits.until("the write has a time", () -> assertThat(times.read(offset, 1)).isNotEmpty());
    return times.read(offset, 1).getFirst().millis();
  }

  private static CommandLineRun backUp(LiveServer server) {
    return CommandLineRun.of(
        "backup", "127.0.0.1:" + server.port(), root.resolve(BACKUP), "--once");
  }

  @BeforeAll
  void returnFromAnOutage() throws Exception {
    try (LiveServer master = start("master");
        FetchGate gate = new FetchGate(master.port());
        LiveServer replica = start("replica")) {
      replica.client().replicaof("127.0.0.1", gate.port());
      awaitField(replica, "master_link_status", "up");
      step(master, 0, "replica");
      step(master, 0, "replica");
      leftAt = offsetOf(master);
      awaitField(replica, "master_repl_offset", leftAt);
      // This also gives the replica a base at that offset.
      outputOf(backUp(replica));
      gate.cut();
      awaitField(replica, "master_link_status", "down");
      for (int i = 0; i < 3; i++) {
        step(master, FILLERS, "master");
      }
      baseAt = offsetOf(master);
      master.client().bgrewriteaof();
      Waits.until("the base", () -> assertThat(file("master", new BaseName(baseAt))).exists());
      awaitField(master, "aof_rewrite_in_progress", 0);
      gate.repair();
      awaitField(replica, "repl_skip_state", "fetching");
      awaitField(replica, "master_link_status", "up");
      Waits.pause(2000);
      step(master, 0, "replica");
      awaitField(replica, "master_repl_offset", offsetOf(master));
      fetch(replica, gate);
    }
  }

  private void fetch(LiveServer replica, FetchGate gate) throws Exception {
    Thread.ofPlatform().start(() -> waitingBackup.complete(backUp(replica)));
    copy("replica", OPEN);
    gate.allow(3);
    Waits.until(
        "three segments are fetched",
        () -> assertThat(Timeline.of(root.resolve("replica")).newest().segments()).hasSize(6));
    Waits.pause(2500);
    copy("replica", PARTLY_FETCHED);
    assertThat(waitingBackup).isNotDone();
    while (!waitingBackup.isDone()) {
      gate.allow(1);
      runsDuringFetch.add(aof("verify", "replica"));
      runsDuringFetch.add(restore("replica", "--dry-run", "--to", steps.get(1).time()));
    }
    awaitField(replica, "repl_skip_state", "none");
    fullSyncsOfReplica = Long.parseLong(field(replica.client(), "sync_full"));
    copy("replica", JOINED);
  }

  private static void copy(String from, String to) throws IOException {
    Path source = root.resolve(from).resolve(Branch.DIRECTORY);
    Path target = Files.createDirectory(root.resolve(to)).resolve(Branch.DIRECTORY);
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(source.relativize(file)), COPY_ATTRIBUTES);
      }
    }
  }

  private String copyOf(String directory) throws IOException {
    String name = "copy-" + copies++;
    copy(directory, name);
    return name;
  }

  private static Path file(String directory, Object name) {
    return root.resolve(directory).resolve(Branch.DIRECTORY).resolve(name.toString());
  }

  private Path marker(String directory) {
    return file(directory, new GapName(leftAt).fileName());
  }

  private static CommandLineRun run(List<Object> command, Object... options) {
    return CommandLineRun.of(Stream.concat(command.stream(), Stream.of(options)).toArray());
  }

  private static CommandLineRun aof(String command, String directory, Object... options) {
    return run(List.of("aof", command, root.resolve(directory)), options);
  }

  private static CommandLineRun restore(String directory, Object... options) {
    return run(List.of("restore", root.resolve(directory)), options);
  }

  private static String outputOf(CommandLineRun run) {
    assertThat(run.status()).as("%s", run).isZero();
    return run.out();
  }

  private static String errorOf(CommandLineRun run) {
    assertThat(run.status()).as("%s", run).isOne();
    return run.err();
  }

  private void assertRestores(String directory, List<Step> wanted) throws Exception {
    try (LiveServer target = start("target-" + copies++)) {
      for (Step step : wanted) {
        for (Object to : List.of(step.time(), step.offset())) {
          target.client().flushAll();
          outputOf(
              restore(
                  directory, "--to", to, "--key", "key", "--into", "127.0.0.1:" + target.port()));
          assertThat(target.client().get("key")).as("at %s", to).isEqualTo(step.value());
        }
      }
    }
  }

  private void assertRestoresDataset(String directory, Step step) throws Exception {
    Path restored = root.resolve("restored-" + copies++);
    outputOf(restore(directory, restored, "--to-offset", step.offset()));
    try (LiveServer server = new LiveServer(restored)) {
      assertThat(server.client().get("key")).isEqualTo(step.value());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {OPEN, PARTLY_FETCHED})
  void pointsBeforeAGapAndFromItsBaseOnShouldBeRestored(String directory) throws Exception {
    assertRestores(directory, List.of(steps.get(0), steps.get(1), steps.get(5)));
    assertRestoresDataset(directory, steps.get(1));
    assertRestoresDataset(directory, steps.get(4));
  }

  @ParameterizedTest
  @ValueSource(strings = {OPEN, PARTLY_FETCHED})
  void aPointInAGapOrInItsFetchedPartShouldBeRefusedWithTheAlternatives(String directory) {
    for (Object to : List.of(leftAt + 1, steps.get(2).time(), steps.get(3).time(), baseAt - 1)) {
      assertThat(errorOf(restore(directory, "--dry-run", "--to", to)))
          .contains(GAP, "repl_skip_state", "offset " + leftAt + " or an offset from " + baseAt);
    }
  }

  @Test
  void theJoinedAofShouldRestoreEverySecondOfTheOutage() throws Exception {
    assertRestores(JOINED, steps);
  }

  @Test
  void aBackupShouldWaitForTheGapAndGetTheMastersTimesWithoutAFullSync() throws Exception {
    outputOf(waitingBackup.join());
    assertThat(fullSyncsOfReplica).as("only the first backup's").isOne();
    assertRestores(BACKUP, steps.subList(2, 6));
  }

  @Test
  void verifyAndRestoreShouldWorkWhileTheServerClosesTheGap() {
    assertThat(runsDuringFetch).isNotEmpty().allSatisfy(GapTest::outputOf);
  }

  @Test
  void aBaseAtTheStartOfAGapShouldBeRestoredWithoutAnySegment() throws Exception {
    String directory = copyOf(OPEN);
    Files.delete(file(directory, new BaseName(0)));
    Files.delete(file(directory, new SegmentName(0)));

    assertRestoresDataset(directory, steps.get(1));
  }

  @Test
  void theStartOfAGapShouldBeRestoredFromTheSegmentsBeforeIt() throws Exception {
    String directory = copyOf(OPEN);
    Files.delete(file(directory, new BaseName(leftAt)));

    assertRestoresDataset(directory, steps.get(1));
  }

  @Test
  void aCorruptBaseAfterAGapShouldBeNamedBecauseNoOlderOneCanReplaceIt() throws IOException {
    String directory = copyOf(OPEN);
    Files.writeString(file(directory, new BaseName(baseAt)), "corrupt");

    assertThat(errorOf(restore(directory, "--dry-run"))).contains(baseAt + ".rdb is corrupt");
  }

  @ParameterizedTest
  @ValueSource(strings = {OPEN, PARTLY_FETCHED})
  void inspectionsShouldNameAMarkedGapAndSucceed(String directory) {
    assertThat(outputOf(aof("verify", directory))).contains(GAP, "Intact");
    assertThat(outputOf(aof("inspect", directory))).contains(GAP);
    assertThat(outputOf(aof("dump", directory))).containsSubsequence("value1", GAP, "value5");
    assertThat(outputOf(aof("dump", directory, "--from", leftAt + 1))).contains(GAP, "value5");
    assertThat(outputOf(aof("dump", directory, "--to", leftAt))).doesNotContain(GAP);
    assertThat(outputOf(aof("keys", directory, "--list"))).contains("filler");
  }

  @Test
  void aGapWithoutItsMarkerShouldCountAsCorruption() throws IOException {
    String directory = copyOf(OPEN);
    Files.delete(marker(directory));

    assertThat(aof("verify", directory).out()).contains("CORRUPT").doesNotContain(GAP);
    errorOf(aof("dump", directory));
    assertThat(errorOf(aof("top", directory))).contains("is incomplete");
  }

  @Test
  void aMarkerThatACrashHasLeftInAJoinedAofShouldBeIgnored() throws IOException {
    String directory = copyOf(JOINED);
    Files.createFile(marker(directory));

    assertThat(outputOf(aof("verify", directory))).doesNotContain(GAP);
    outputOf(restore(directory, "--dry-run", "--to", steps.get(3).time()));
  }

  @ParameterizedTest
  @ValueSource(strings = {OPEN, PARTLY_FETCHED})
  void anAnalysisShouldSayThatItsPeriodIncludesAGap(String directory) {
    List<Object> history = List.of("history", root.resolve(directory), "key");

    assertThat(outputOf(run(history))).contains(GAP, "value1", "value5").doesNotContain("value2");
    assertThat(outputOf(aof("top", directory))).contains(GAP);
    assertThat(outputOf(run(history, "--to", steps.get(1).time()))).doesNotContain(GAP);
    assertThat(outputOf(aof("top", directory, "--from", baseAt))).doesNotContain(GAP);
    assertThat(errorOf(run(history, "--from", steps.get(3).time()))).contains(GAP);
  }

  @ParameterizedTest
  @ValueSource(strings = {OPEN, PARTLY_FETCHED})
  void anUndoShouldRefuseAGapInItsPeriodAndNameALaterOne(String directory) {
    List<Object> undo = List.of("undo", root.resolve(directory), "key");
    long from = steps.getFirst().offset();

    assertThat(errorOf(run(undo, "--from-offset", from))).contains(GAP);
    assertThat(outputOf(run(undo, "--from-offset", from, "--to-offset", leftAt)))
        .contains(GAP, "keys in conflict: 1");
    assertThat(outputOf(run(undo, "--from-offset", baseAt))).contains("keys to restore: 1");
  }

  @Test
  void anAnalysisShouldCountTheWritesOnBothSidesOfAGap() {
    assertThat(outputOf(aof("top", OPEN))).contains("\n3 writes");
  }

  @Test
  void aTruncationBeforeOrInAGapShouldDiscardNothing() throws Exception {
    String directory = copyOf(PARTLY_FETCHED);

    assertThat(errorOf(aof("truncate", directory, leftAt))).contains("millrace restore");
    assertThat(errorOf(aof("truncate", directory, baseAt - 1))).contains(GAP);
    assertThat(errorOf(aof("truncate", directory, "--time", steps.get(2).second()))).contains(GAP);
    outputOf(aof("truncate", directory, baseAt));

    try (LiveServer server = new LiveServer(root.resolve(directory))) {
      assertThat(server.client().get("key")).isEqualTo(steps.get(4).value());
    }
    assertRestoresDataset(directory, steps.get(1));
  }

  @Test
  void anAofWithAGapShouldNotBeCopiedIntoABucket() throws IOException {
    try (FakeS3 s3 = new FakeS3(new MemoryStore())) {
      List<Object> copy = List.of("backup", "copy", root.resolve(OPEN), "s3://backups/prod");

      assertThat(errorOf(run(copy, s3.options().toArray()))).contains(GAP);
    }
  }
}
