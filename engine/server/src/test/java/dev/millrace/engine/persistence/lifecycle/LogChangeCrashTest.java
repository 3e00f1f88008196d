package dev.millrace.engine.persistence.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.start.LogCut;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Change;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Purpose;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.startup.Startup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates a crash after each step of replacing the AOF, and checks what is recovered. {@link
 * AofLifeCycle} documents the steps.
 */
@Timeout(60)
class LogChangeCrashTest {
  private static final String THE_RDB_FILE = "the RDB file";

  @TempDir Path directory;
  @TempDir Path crashes;
  private int crash;

  /** Runs recovery on a copy of the current directory and describes the recovered data. */
  private String recoverCopy() throws IOException {
    crash++;
    Path copy = crashes.resolve("after-" + crash);
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(directory.relativize(file).toString()));
      }
    }
    Config config = StreamOnDisk.configured("--dir", copy.toString(), "--appendonly", "yes");
    try (LogDirectories directories = new LogDirectories(Environment.SYSTEM, config);
        SegmentedLog log =
            Objects.requireNonNull(Startup.find(Environment.SYSTEM, config, directories).log())) {
      assertThat(copy.resolve("appendonlydir-replicas")).doesNotExist();
      List<BaseInfo> bases = log.bases();
      String words = StreamOnDisk.echoedText(log);
      if (bases.isEmpty()) {
        return log.recovery().end() == 0 ? THE_RDB_FILE : words;
      }
      return Files.readString(bases.getFirst().path()) + ": " + words;
    }
  }

  private void createOlderAof() throws IOException {
    try (StreamOnDisk older = new StreamOnDisk(directory)) {
      older.lifeCycle.resume(AofSettings.open(Environment.SYSTEM, older.config));
      older.appendEcho("older");
      older.awaitWritten();
    }
  }

  private static LogLocations places(StreamOnDisk store) {
    return new LogLocations(
        Environment.SYSTEM,
        store.config,
        new LogDirectories(Environment.SYSTEM, store.config),
        () -> StreamOnDisk.HISTORY);
  }

  @Test
  void recoveryShouldLoadTheOlderAofUntilTheNewOneHasABase() throws IOException {
    createOlderAof();
    try (StreamOnDisk store = new StreamOnDisk(directory)) {
      LogLocations places = places(store);
      store.appendEcho("unheard");
      Change change = store.start(Purpose.RESTART);
      assertThat(recoverCopy()).isEqualTo("older");
      store.complete(
          change,
          () -> {
            assertThat(recoverCopy()).isEqualTo("older");
            SegmentedLog next =
                places.forRestart(places.at(change.offset(), store.lifeCycle.options()));
            assertThat(recoverCopy()).isEqualTo("older");
            return next;
          });
      store.appendEcho("new");
      store.awaitWritten();
      assertThat(recoverCopy()).isEqualTo("older");

      BaseDraft first = store.aof.require().drafts().newBase(change.offset(), 0);
      StreamOnDisk.write(first, "dataset").adopt();
      assertThat(recoverCopy()).isEqualTo("dataset: new");
    }
  }

  @Test
  void recoveryShouldIgnoreAnAofThatOnlyServesReplicas() throws IOException {
    createOlderAof();
    try (StreamOnDisk store = new StreamOnDisk(directory)) {
      LogLocations places = places(store);
      store.appendEcho("unheard");
      Change change = store.start(Purpose.REPLICAS);
      store.complete(
          change,
          () -> {
            SegmentedLog next =
                places.forReplicas(places.at(change.offset(), store.lifeCycle.options()), true);
            assertThat(recoverCopy()).isEqualTo("older");
            return next;
          });
      store.appendEcho("new");
      store.awaitWritten();
      assertThat(directory.resolve("appendonlydir-replicas")).isNotEmptyDirectory();
      assertThat(recoverCopy()).isEqualTo("older");
    }
  }

  @Test
  void l5_recreatingTheAofShouldBeAtomic() throws IOException {
    try (StreamOnDisk store = new StreamOnDisk(directory)) {
      SegmentedLog log = AofSettings.open(Environment.SYSTEM, store.config);
      store.lifeCycle.resume(log);
      store.appendEcho("old");
      store.awaitWritten();
      Change change = store.start(Purpose.RESTART);
      store.appendEcho("meanwhile");
      BaseDraft draft = StreamOnDisk.write(log.drafts().newRestartBase(change.offset()), "dataset");
      assertThat(recoverCopy()).isEqualTo("old");
      store.complete(
          change,
          () -> {
            assertThat(recoverCopy()).isEqualTo("old");
            log.restart(draft, StreamOnDisk.HISTORY);
            assertThat(recoverCopy()).isEqualTo("dataset: ");
            return log;
          });
      store.awaitWritten();
      assertThat(recoverCopy()).isEqualTo("dataset: meanwhile");
    }
  }

  @Test
  void l5_aFullSyncShouldReplaceTheAofAtomically() throws Exception {
    long masterOffset = 1_000_000;
    try (StreamOnDisk store = new StreamOnDisk(directory)) {
      SegmentedLog log = AofSettings.open(Environment.SYSTEM, store.config);
      store.lifeCycle.resume(log);
      store.appendEcho("old");
      store.awaitWritten();
      try (BaseDraft copy = log.drafts().newRestartBase(masterOffset)) {
        StreamOnDisk.write(copy, "dataset").fsync();
        assertThat(recoverCopy()).isEqualTo("old");
        Change change = store.start(Purpose.RESTART);
        assertThat(recoverCopy()).isEqualTo("old");
        await().until(change::isFormerComplete);
        assertThat(recoverCopy()).isEqualTo("old");
        log.restart(copy, StreamOnDisk.HISTORY);
        assertThat(recoverCopy()).isEqualTo("dataset: ");
        store.awaitDrained();
        change.restartStream(masterOffset, 0);
        store.appendEcho("meanwhile");
        assertThat(recoverCopy()).isEqualTo("dataset: ");
        change.startJournal(log);
        change.done();
      }
      store.awaitWritten();
      assertThat(recoverCopy()).isEqualTo("dataset: meanwhile");
    }
  }

  @Test
  void l5_aRollbackShouldTruncateTheAofAtomically() throws Exception {
    try (StreamOnDisk store = new StreamOnDisk(directory)) {
      SegmentedLog log = AofSettings.open(Environment.SYSTEM, store.config);
      store.lifeCycle.resume(log);
      store.appendEcho("shared");
      DivergencePoint fork = new DivergencePoint(log.history().id(), store.stream.offset());
      store.appendEcho("lost");
      store.awaitWritten();
      try (LogCut cut = log.prepareCut(fork)) {
        assertThat(recoverCopy()).isEqualTo("shared lost");
        Change change = store.start(Purpose.RESTART);
        assertThat(recoverCopy()).isEqualTo("shared lost");
        await().until(change::isFormerComplete);
        assertThat(recoverCopy()).isEqualTo("shared lost");
        cut.rollBack();
        assertThat(recoverCopy()).isEqualTo("shared");
        store.awaitDrained();
        change.restartStream(fork.offset(), 0);
        store.appendEcho("masters");
        assertThat(recoverCopy()).isEqualTo("shared");
        change.startJournal(log);
        change.done();
      }
      store.awaitWritten();
      assertThat(recoverCopy()).isEqualTo("shared masters");
    }
  }
}
