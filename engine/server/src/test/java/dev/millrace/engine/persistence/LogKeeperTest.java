package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.BaseDraft;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.LogForReplicas;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.persistence.LogKeeper.Change;
import dev.millrace.engine.persistence.LogKeeper.Purpose;
import dev.millrace.engine.recovery.UnitScanner;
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
class LogKeeperTest {
  private static final long RESTART_OFFSET = 1_000_000;

  @TempDir Path directory;
  private StreamOnDisk on;

  @BeforeEach
  void begin() {
    on = new StreamOnDisk(directory);
  }

  @AfterEach
  void end() throws IOException {
    on.close();
  }

  private void change(Purpose next) throws IOException {
    Change change = on.start(next);
    on.complete(change, () -> on.inMemory(change.offset()));
  }

  @Test
  void l2_aNewAofShouldContainTheWritesMadeWhileItWasBeingCreated() throws IOException {
    on.say("unheard");
    Change first = on.start(Purpose.REPLICAS);
    on.say("meanwhile");
    on.complete(first, () -> on.inMemory(first.offset()));
    on.say("later");
    on.awaitWritten();
    SegmentedLog forReplicas = on.disk.require();

    Change second = on.start(Purpose.RESTART);
    on.say("again");
    on.complete(second, () -> on.inMemory(second.offset()));
    on.say("last");
    on.awaitWritten();

    assertThat(StreamOnDisk.words(forReplicas)).isEqualTo("meanwhile later");
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("again last");
    assertThat(on.keeper.purpose()).isEqualTo(Purpose.RESTART);
  }

  @Test
  void l3_theBacklogShouldNotBeTrimmedUntilTheNewAofIsOpen() throws IOException {
    Change change = on.start(Purpose.REPLICAS);
    for (int i = 0; i < 5_000 && on.backlog.hasRoom(1); i++) {
      on.say("x".repeat(1000));
    }
    assertThat(on.backlog.hasRoom(1)).isFalse();
    on.complete(change, () -> on.inMemory(change.offset()));
    on.awaitWritten();
    assertThat(on.disk.require().held().start()).isEqualTo(change.offset());
    assertThat(on.backlog.hasRoom(1)).isTrue();
  }

  @Test
  void segmentsShouldNotRollWhileANewAofIsBeingCreated() throws IOException {
    Change change = on.start(Purpose.REPLICAS);
    assertThat(on.keeper.state().isChanging()).isTrue();
    assertThat(on.keeper.segmentBytes()).isZero();
    on.complete(change, () -> on.inMemory(change.offset()));
    assertThat(on.keeper.state().isChanging()).isFalse();
    assertThat(on.keeper.segmentBytes()).isPositive();
  }

  @Test
  void failingToCreateTheFirstAofShouldLeaveTheAofDisabled() throws IOException {
    Change change = on.start(Purpose.RESTART);
    change.resumeFormer();
    change.failed("no such directory");
    assertThat(on.keeper.purpose()).isEqualTo(Purpose.NONE);
    assertThat(on.keeper.isKept()).isTrue();
    // restartAt() throws if anything still references the backlog. This call therefore checks that
    // the failed attempt has released its reference.
    on.backlog.restartAt(1000);
  }

  @Test
  void theOldAofShouldResumeIfTheNewOneCannotBeCreated() throws IOException {
    change(Purpose.REPLICAS);
    on.say("before");
    Change change = on.start(Purpose.RESTART);
    on.say("meanwhile");
    await().until(change::hasJournalEnded);
    change.resumeFormer();
    change.failed("No space left on device");
    on.say("after");
    on.awaitWritten();
    assertThat(on.keeper.purpose()).isEqualTo(Purpose.REPLICAS);
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("before meanwhile after");
  }

  @Test
  void aFailedAofShouldBeReplaceable() throws IOException {
    Path place = directory.resolve("appendonlydir-replicas");
    Change first = on.start(Purpose.REPLICAS);
    on.complete(first, () -> onDisk(place, first.offset()));
    on.say("before");
    on.awaitWritten();
    Files.createDirectory(place.resolve(new SegmentName(on.stream.offset()).fileName()));
    on.stream.roll();
    await().until(() -> on.disk.state() == JournalState.FAILED);
    assertThat(on.keeper.obstacleToWrites()).isNull();

    change(Purpose.REPLICAS);
    on.say("after");
    on.awaitWritten();
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("after");
  }

  @Test
  void aNewAofShouldBeAbleToReplaceAnAofStalledByAFullDisk() throws IOException {
    Path place = directory.resolve("appendonlydir-replicas");
    Change first = on.start(Purpose.RESTART);
    on.complete(
        first,
        () -> {
          SegmentedLog full = onDisk(place, first.offset());
          Path segment = place.resolve("stream-%020d.aof".formatted(first.offset()));
          Files.delete(segment);
          Files.createSymbolicLink(segment, Path.of("/dev/full"));
          return full;
        });
    on.say("before");
    await().until(() -> on.disk.state() == JournalState.DISK_FULL);
    assertThat(on.keeper.obstacleToWrites()).isEqualTo(JournalState.DISK_FULL);
    assertThat(on.keeper.isKept()).isFalse();

    Change second = on.start(Purpose.RESTART);

    on.disk.giveUp();
    on.complete(second, () -> on.inMemory(second.offset()));
    on.say("after");
    on.awaitWritten();
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("after");
  }

  @Test
  void l3_writesRightAfterAFullSyncShouldReachTheNewAof() throws Exception {
    change(Purpose.REPLICAS);
    on.say("before");
    SegmentedLog log = on.disk.require();
    try (BaseDraft copy = log.drafts().newRestartBase(RESTART_OFFSET)) {
      Change change = on.keeper.begin(LogState.SWITCHING, Purpose.REPLICAS, "a full sync");
      assertThat(on.keeper.isStill(log)).isFalse();
      await().until(change::isFormerComplete);
      assertThat(StreamOnDisk.words(log)).isEqualTo("before");
      log.restart(copy, StreamOnDisk.HISTORY);
      on.awaitDrained();
      change.restartStream(RESTART_OFFSET, 0);
      for (int i = 0; i < 5_000 && on.backlog.hasRoom(1); i++) {
        on.say("x".repeat(1000));
      }
      assertThat(on.backlog.hasRoom(1)).isFalse();
      change.startJournal(log);
      change.done();
    }
    on.awaitWritten();
    assertThat(log.held().start()).isEqualTo(RESTART_OFFSET);
    assertThat(on.backlog.hasRoom(1)).isTrue();
    assertThat(on.keeper.isStill(log)).isTrue();
    assertThat(on.keeper.purpose()).isEqualTo(Purpose.REPLICAS);
  }

  @Test
  void aFullSyncWithoutAnAofShouldResetTheReplicationOffset() throws IOException {
    on.say("before");
    Change change = on.keeper.begin(LogState.SWITCHING, Purpose.NONE, "a full sync");
    assertThat(change.hasJournalEnded()).isTrue();
    on.awaitDrained();
    change.restartStream(RESTART_OFFSET, 0);
    change.startJournal(null);
    change.done();
    assertThat(on.keeper.isStill(null)).isTrue();

    change(Purpose.REPLICAS);
    on.say("after");
    on.awaitWritten();
    assertThat(on.disk.require().held().start()).isEqualTo(RESTART_OFFSET);
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("after");
  }

  @Test
  void anInvalidStateTransitionShouldBeRejected() {
    Change _ = on.start(Purpose.REPLICAS);

    assertThatThrownBy(() -> on.start(Purpose.RESTART))
        .hasMessageContaining("from STARTING to STARTING");
    assertThat(on.keeper.beginSwitch()).isNull();
  }

  @Test
  void l5_aNewAofShouldRecordAReplicationIdThatChangedDuringItsCreation() throws IOException {
    Change change = on.start(Purpose.REPLICAS);
    ReplicationHistory promoted =
        StreamOnDisk.HISTORY.adopt(ReplicationId.random(new SplittableRandom(2)), 0);
    on.keeper.historyChanged(promoted);
    on.awaitDrained();
    on.complete(change, () -> on.inMemory(change.offset()));
    on.say("promoted");
    on.awaitWritten();

    assertThat(on.disk.require().history()).isEqualTo(promoted);
  }

  private SegmentedLog onDisk(Path place, long offset) throws IOException {
    return LogForReplicas.startIn(
        on.keeper.options(),
        place,
        new UnitScanner(),
        System::currentTimeMillis,
        offset,
        StreamOnDisk.HISTORY);
  }
}
