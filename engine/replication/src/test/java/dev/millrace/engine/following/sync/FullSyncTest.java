package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.vetting.LostMaster;
import dev.millrace.engine.persistence.lifecycle.StreamOnDisk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests replacing a replica's dataset in a full sync. The test thread acts as the executor. */
@Timeout(30)
class FullSyncTest extends SwitchFixture {
  private static final ReplicationId MASTER_ID = ReplicationId.random(new SplittableRandom(2));
  private static final long MASTER_OFFSET = 1_000_000;

  private FullSyncStarter starter;

  @BeforeEach
  void createStarter() {
    starter =
        new FullSyncStarter(
            parts.config,
            executor,
            liveDataset,
            parts.dataset.keyspace,
            parts.store.aof(),
            switching,
            new BaseInstalls(
                new LostMaster(parts.clients, parts.dataset.keyspace, parts.store, () -> 0),
                parts.newBaseFirst()),
            new PartialBaseKeeper(
                parts.store.aof(),
                () -> directory,
                new BackgroundThread(parts.core.jobs(), executor::submit)),
            new SecondDatasetRoom(() -> Long.MAX_VALUE));
  }

  /** Receives an empty RDB on a separate thread, as the master link does. */
  private CompletableFuture<Void> receive() {
    byte[] rdb = parts.storage.bases().emptyRdb(MASTER_OFFSET);
    return CompletableFuture.runAsync(() -> {
      FullSyncOffer offer =
          new FullSyncOffer(link, MasterHistory.ofId(MASTER_ID), MASTER_OFFSET, rdb.length, null);
      try (MasterLink.Copy copy = starter.begin(offer)) {
        copy.receive(Channels.newChannel(new ByteArrayInputStream(rdb)));
        copy.install();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    });
  }

  @Test
  void aFullSyncShouldResetTheAofAndReplicationStreamToTheMasterOffset() throws IOException {
    SegmentedLog log = openLog();
    replicate("before");
    CompletableFuture<Void> copy = receive();
    finish(copy);
    assertThat(copy).isCompleted();
    assertThat(history().id()).isEqualTo(MASTER_ID);
    assertThat(log.bases()).extracting(BaseInfo::offset).containsExactly(MASTER_OFFSET);
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(loading.isInProgress()).isFalse();

    replicate("after");
    assertThat(parts.stream.offset()).isGreaterThan(MASTER_OFFSET);
    await().until(() -> log.writtenOffset() == parts.stream.offset());
  }

  @Test
  void theAofShouldNotBeReplacedWhileInUse() throws IOException {
    SegmentedLog log = openLog();
    isLogInUse = true;
    CompletableFuture<Void> copy = receive();
    roundsUntil(() -> inUseChecks > 2);
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(parts.store.aof().state()).isEqualTo(JournalState.RUNNING);
    assertThat(log.bases()).isEmpty();

    isLogInUse = false;
    finish(copy);
    assertThat(copy).isCompleted();
    assertThat(log.bases()).hasSize(1);
  }

  @Test
  void anAbortedFullSyncShouldLeaveTheAofRunning() throws IOException {
    SegmentedLog log = openLog();
    isLogInUse = true;
    CompletableFuture<Void> copy = receive();
    roundsUntil(() -> inUseChecks > 2);
    parts.link.set(null);
    link.close();
    finish(copy);
    assertThat(copy).isCompletedExceptionally();
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(parts.condition.isDiverged()).isFalse();

    replicate("after");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
  }

  @Test
  void anAofStartedDuringTheSyncShouldKeepRunning() throws IOException {
    isLogInUse = true;
    CompletableFuture<Void> copy = receive();
    roundsUntil(() -> inUseChecks > 2);
    SegmentedLog log = openLog();
    isLogInUse = false;
    finish(copy);
    assertThat(copy).isCompletedExceptionally();
    assertThat(lifeCycle.isCurrent(log)).isTrue();

    replicate("after");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
  }

  @Test
  void l5_shouldKeepTheOldDatasetIfAFullSyncAbortsWhileReplacingTheAof() throws IOException {
    SegmentedLog log = openLog();
    replicate("before");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
    long offset = parts.stream.offset();
    Pin reader = Objects.requireNonNull(log.pin(offset));
    CompletableFuture<Void> copy = receive();
    roundsUntil(parts.condition::isDiverged);
    parts.link.set(null);
    link.close();
    reader.close();
    finish(copy);
    assertThat(copy).isCompletedExceptionally();
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(parts.stream.offset()).isEqualTo(offset);
    assertThat(history()).isEqualTo(StreamOnDisk.HISTORY);
    // After the aborted sync, the server treats its dataset as diverged. If it stays a replica, it
    // needs another full sync. If it is promoted, it must write a new AOF.
    assertThat(parts.condition.isDiverged()).isTrue();
  }

  @Test
  void aReplicaWithoutAnAofShouldAdoptTheMastersOffset() throws IOException {
    CompletableFuture<Void> copy = receive();
    finish(copy);
    assertThat(copy).isCompleted();
    assertThat(parts.stream.offset()).isEqualTo(MASTER_OFFSET);
    assertThat(lifeCycle.isCurrent(null)).isTrue();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aFullSyncShouldReplaceAnAofThatHasFailed() throws IOException {
    SegmentedLog log = openLog();
    replicate("before");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
    isLogInUse = true;
    CompletableFuture<Void> copy = receive();
    roundsUntil(() -> inUseChecks > 0);
    String next = new SegmentName(parts.stream.offset()).fileName();
    Files.createDirectory(directory.resolve("appendonlydir").resolve(next));
    parts.stream.roll();
    await().until(() -> parts.store.aof().state() == JournalState.FAILED);
    isLogInUse = false;
    finish(copy);
    assertThat(copy).isCompleted();
    assertThat(lifeCycle.isFailing()).isFalse();
    assertThat(log.bases()).extracting(BaseInfo::offset).containsExactly(MASTER_OFFSET);
    assertThat(history().id()).isEqualTo(MASTER_ID);
  }
}
