package dev.millrace.engine.persistence.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.LogForReplicas;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Change;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Purpose;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests switching from one AOF to another, including failed switches. */
@Timeout(30)
class AofLifeCycleStatesTest {
  private static final long RESTART_OFFSET = 1_000_000;

  @TempDir Path directory;
  private StreamOnDisk store;

  @BeforeEach
  void begin() {
    store = new StreamOnDisk(directory);
  }

  @AfterEach
  void end() throws IOException {
    store.close();
  }

  private void change(Purpose next) throws IOException {
    Change change = store.start(next);
    store.complete(change, () -> store.inMemory(change.offset()));
  }

  @Test
  void l2_aNewAofShouldContainTheWritesMadeWhileItWasBeingCreated() throws IOException {
    store.appendEcho("unheard");
    Change first = store.start(Purpose.REPLICAS);
    store.appendEcho("meanwhile");
    store.complete(first, () -> store.inMemory(first.offset()));
    store.appendEcho("later");
    store.awaitWritten();
    SegmentedLog forReplicas = store.aof.require();

    Change second = store.start(Purpose.RESTART);
    store.appendEcho("again");
    store.complete(second, () -> store.inMemory(second.offset()));
    store.appendEcho("last");
    store.awaitWritten();

    assertThat(StreamOnDisk.echoedText(forReplicas)).isEqualTo("meanwhile later");
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("again last");
    assertThat(store.lifeCycle.purpose()).isEqualTo(Purpose.RESTART);
  }

  @Test
  void l3_theBacklogShouldNotBeTrimmedUntilTheNewAofIsOpen() throws IOException {
    Change change = store.start(Purpose.REPLICAS);
    for (int i = 0; i < 5_000 && store.backlog.hasRoom(1); i++) {
      store.appendEcho("x".repeat(1000));
    }
    assertThat(store.backlog.hasRoom(1)).isFalse();
    store.complete(change, () -> store.inMemory(change.offset()));
    store.awaitWritten();
    assertThat(store.aof.require().held().start()).isEqualTo(change.offset());
    assertThat(store.backlog.hasRoom(1)).isTrue();
  }

  @Test
  void segmentsShouldNotRollWhileANewAofIsBeingCreated() throws IOException {
    Change change = store.start(Purpose.REPLICAS);
    assertThat(store.lifeCycle.state().isChanging()).isTrue();
    assertThat(store.lifeCycle.segmentBytes()).isZero();
    store.complete(change, () -> store.inMemory(change.offset()));
    assertThat(store.lifeCycle.state().isChanging()).isFalse();
    assertThat(store.lifeCycle.segmentBytes()).isPositive();
  }

  @Test
  void failingToCreateTheFirstAofShouldLeaveTheAofDisabled() throws IOException {
    Change change = store.start(Purpose.RESTART);
    change.resumeFormer();
    change.failed("no such directory");
    assertThat(store.lifeCycle.purpose()).isEqualTo(Purpose.NONE);
    assertThat(store.lifeCycle.isFullyPersisted()).isTrue();
    // Check that the failed AOF creation has not leaked a reference to the backlog. restartAt()
    // throws if one remains.
    store.backlog.restartAt(1000);
  }

  @Test
  void theOldAofShouldResumeIfTheNewOneCannotBeCreated() throws IOException {
    change(Purpose.REPLICAS);
    store.appendEcho("before");
    Change change = store.start(Purpose.RESTART);
    store.appendEcho("meanwhile");
    await().until(change::hasJournalEnded);
    change.resumeFormer();
    change.failed("No space left on device");
    store.appendEcho("after");
    store.awaitWritten();
    assertThat(store.lifeCycle.purpose()).isEqualTo(Purpose.REPLICAS);
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("before meanwhile after");
  }

  @Test
  void aFailedAofShouldBeReplaceable() throws IOException {
    Path aofDirectory = directory.resolve("appendonlydir-replicas");
    Change first = store.start(Purpose.REPLICAS);
    store.complete(first, () -> onDisk(aofDirectory, first.offset()));
    store.appendEcho("before");
    store.awaitWritten();
    Files.createDirectory(aofDirectory.resolve(new SegmentName(store.stream.offset()).fileName()));
    store.stream.roll();
    await().until(() -> store.aof.state() == JournalState.FAILED);
    assertThat(store.lifeCycle.writeError()).isNull();

    change(Purpose.REPLICAS);
    store.appendEcho("after");
    store.awaitWritten();
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("after");
  }

  @Test
  void anAofStalledByAFullDiskShouldBeReplaceable() throws IOException {
    Path aofDirectory = directory.resolve("appendonlydir-replicas");
    Change first = store.start(Purpose.RESTART);
    store.complete(
        first,
        () -> {
          SegmentedLog full = onDisk(aofDirectory, first.offset());
          Path segment = aofDirectory.resolve("stream-%020d.aof".formatted(first.offset()));
          Files.delete(segment);
          Files.createSymbolicLink(segment, Path.of("/dev/full"));
          return full;
        });
    store.appendEcho("before");
    await().until(() -> store.aof.state() == JournalState.DISK_FULL);
    assertThat(store.lifeCycle.writeError()).isEqualTo(JournalState.DISK_FULL);
    assertThat(store.lifeCycle.isFullyPersisted()).isFalse();

    Change second = store.start(Purpose.RESTART);

    store.aof.abortSpaceWait();
    store.complete(second, () -> store.inMemory(second.offset()));
    store.appendEcho("after");
    store.awaitWritten();
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("after");
  }

  @Test
  void l3_writesRightAfterAFullSyncShouldReachTheNewAof() throws Exception {
    change(Purpose.REPLICAS);
    store.appendEcho("before");
    SegmentedLog log = store.aof.require();
    try (BaseDraft copy = log.drafts().newRestartBase(RESTART_OFFSET)) {
      Change change = store.lifeCycle.begin(LogState.SWITCHING, Purpose.REPLICAS, "a full sync");
      assertThat(store.lifeCycle.isCurrent(log)).isFalse();
      await().until(change::isFormerComplete);
      assertThat(StreamOnDisk.echoedText(log)).isEqualTo("before");
      log.restart(copy, StreamOnDisk.HISTORY);
      store.awaitDrained();
      change.restartStream(RESTART_OFFSET, 0);
      for (int i = 0; i < 5_000 && store.backlog.hasRoom(1); i++) {
        store.appendEcho("x".repeat(1000));
      }
      assertThat(store.backlog.hasRoom(1)).isFalse();
      change.startJournal(log);
      change.done();
    }
    store.awaitWritten();
    assertThat(log.held().start()).isEqualTo(RESTART_OFFSET);
    assertThat(store.backlog.hasRoom(1)).isTrue();
    assertThat(store.lifeCycle.isCurrent(log)).isTrue();
    assertThat(store.lifeCycle.purpose()).isEqualTo(Purpose.REPLICAS);
  }

  @Test
  void aFullSyncWithoutAnAofShouldResetTheReplicationOffset() throws IOException {
    store.appendEcho("before");
    Change change = store.lifeCycle.begin(LogState.SWITCHING, Purpose.NONE, "a full sync");
    assertThat(change.hasJournalEnded()).isTrue();
    store.awaitDrained();
    change.restartStream(RESTART_OFFSET, 0);
    change.startJournal(null);
    change.done();
    assertThat(store.lifeCycle.isCurrent(null)).isTrue();

    change(Purpose.REPLICAS);
    store.appendEcho("after");
    store.awaitWritten();
    assertThat(store.aof.require().held().start()).isEqualTo(RESTART_OFFSET);
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("after");
  }

  @Test
  void anInvalidStateTransitionShouldBeRejected() {
    Change _ = store.start(Purpose.REPLICAS);

    assertThatThrownBy(() -> store.start(Purpose.RESTART))
        .hasMessageContaining("from STARTING to STARTING");
    assertThat(store.lifeCycle.beginSwitch()).isNull();
  }

  @Test
  void l5_aNewAofShouldRecordAReplicationIdThatChangedDuringItsCreation() throws IOException {
    Change change = store.start(Purpose.REPLICAS);
    ReplicationHistory promoted =
        StreamOnDisk.HISTORY.adopt(ReplicationId.random(new SplittableRandom(2)), 0);
    store.lifeCycle.historyChanged(promoted);
    store.awaitDrained();
    store.complete(change, () -> store.inMemory(change.offset()));
    store.appendEcho("promoted");
    store.awaitWritten();

    assertThat(store.aof.require().history()).isEqualTo(promoted);
  }

  private SegmentedLog onDisk(Path aofDirectory, long offset) throws IOException {
    return LogForReplicas.startIn(
        store.lifeCycle.options(),
        aofDirectory,
        new UnitScanner(),
        System::currentTimeMillis,
        offset,
        StreamOnDisk.HISTORY);
  }
}
