package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.core.DatasetFixture;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.persistence.BaseRequests.Cause;
import dev.millrace.engine.persistence.LogKeeper.Purpose;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when and where the server creates a new AOF or a new base snapshot. */
@Timeout(30)
class BaseRequestsTest {

  @TempDir Path directory;

  private final DatasetFixture fixture = new DatasetFixture();
  private StreamOnDisk on;
  private StorageParts parts;
  private BaseRequests requests;
  private long nowMillis;

  @BeforeEach
  void begin() {
    on = new StreamOnDisk(directory);
    parts = new StorageParts(on, fixture.dataset, () -> nowMillis);
    requests = parts.requests;
  }

  @AfterEach
  void end() throws IOException {
    fixture.close();
    on.close();
  }

  /**
   * Runs the executor's work on the test thread, until the AOF is in a stable state and no snapshot
   * is running.
   */
  private void settle() {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          parts.ring.runControl();
          parts.snapshots.run(nowMillis);
          requests.run(nowMillis);
          requests.startBase(nowMillis);
          on.stream.publish();
          return !on.keeper.state().isChanging() && !parts.snapshots.isRunning();
        });
  }

  private Path forReplicas() {
    return directory.resolve("appendonlydir-replicas");
  }

  /**
   * Makes AOF writing fail permanently, by creating a directory with the name of the next segment
   * file.
   */
  private void failJournal(Path aof) throws IOException {
    on.say("before");
    on.awaitWritten();
    Path obstacle =
        Files.createDirectory(aof.resolve(new SegmentName(on.stream.offset()).fileName()));
    on.stream.roll();
    await().until(() -> on.disk.state() == JournalState.FAILED);
    Files.delete(obstacle);
  }

  @Test
  void shouldNotCreateAnAofOnceTheServerIsStopping() {
    requests.close();
    requests.add(Cause.APPENDONLY);
    requests.startForReplicas();
    settle();

    assertThat(on.keeper.state()).isEqualTo(LogState.OFF);
  }

  @Test
  void enablingAppendonlyShouldReplaceAnAofThatOnlyServesReplicas() {
    requests.startForReplicas();
    settle();
    assertThat(forReplicas()).isNotEmptyDirectory();

    parts.loading.begin(Loading.Kind.ASYNC, -1, 0);
    requests.add(Cause.APPENDONLY);
    settle();
    assertThat(on.keeper.purpose()).isEqualTo(Purpose.REPLICAS);
    assertThat(requests.isStartingForRestart()).isTrue();

    parts.loading.end();
    settle();
    assertThat(on.keeper.state()).isEqualTo(LogState.RUNNING);
    assertThat(on.keeper.isReadAtStart()).isTrue();
    assertThat(requests.isStartingForRestart()).isFalse();
    assertThat(requests.count()).isOne();
    await().untilAsserted(() -> assertThat(forReplicas()).doesNotExist());
  }

  @Test
  void anAofRequestedDuringAFullSyncShouldStartAtTheNewOffset() {
    LogKeeper.Change sync = on.keeper.begin(LogState.SWITCHING, Purpose.NONE, "a full sync");
    requests.startForReplicas();
    on.awaitDrained();
    sync.restartStream(1_000_000, 0);
    sync.done();
    settle();

    assertThat(on.keeper.purpose()).isEqualTo(Purpose.REPLICAS);
    assertThat(on.disk.require().held().start()).isEqualTo(1_000_000);
  }

  @Test
  void disablingAppendonlyShouldCancelAPendingAofCreation() {
    requests.add(Cause.APPENDONLY);
    requests.appendonlyOff();
    settle();

    assertThat(on.keeper.state()).isEqualTo(LogState.OFF);
  }

  @Test
  void aFailedAofCreationShouldBeRetriedAfterADelay() throws IOException {
    try (LogDirectories others = new LogDirectories(Environment.SYSTEM, on.config)) {
      others.own(directory.resolve("appendonlydir"), Duration.ZERO);
      requests.add(Cause.APPENDONLY);
      settle();
    }
    settle();
    assertThat(on.keeper.state()).isEqualTo(LogState.OFF);

    nowMillis += 2000;
    settle();
    assertThat(on.keeper.isReadAtStart()).isTrue();
  }

  @Test
  void oneSnapshotShouldSatisfyAllPendingRequests() throws IOException {
    on.keeper.goOn(DiskLogSettings.open(Environment.SYSTEM, on.config));
    requests.add(Cause.GROWTH);
    requests.add(Cause.REPAIR);
    requests.add(Cause.COMMAND);
    settle();

    assertThat(requests.count()).isOne();
    assertThat(requests.isBasePending()).isFalse();
  }

  @Test
  void anAofThatOnlyServesReplicasShouldMoveToMemoryIfTheDiskFails() throws IOException {
    requests.startForReplicas();
    settle();
    failJournal(forReplicas());
    settle();

    assertThat(on.disk.require().isInMemory()).isTrue();
    on.say("kept");
    on.awaitWritten();
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("kept");
  }

  @Test
  void shouldRefuseWritesUntilAFailedAofIsRecreated() throws IOException {
    on.keeper.goOn(DiskLogSettings.open(Environment.SYSTEM, on.config));
    failJournal(directory.resolve("appendonlydir"));
    requests.run(nowMillis);
    assertThat(on.keeper.state()).isEqualTo(LogState.RENEWING);
    assertThat(on.keeper.obstacleToWrites()).isEqualTo(JournalState.FAILED);
    settle();

    assertThat(on.keeper.obstacleToWrites()).isNull();
    assertThat(on.disk.require().bases())
        .extracting(BaseInfo::offset)
        .containsExactly(on.stream.offset());
  }

  @Test
  void l5_aPromotedReplicaShouldNotAppendToAnAofThatDiffersFromItsDataset() throws IOException {
    on.keeper.goOn(DiskLogSettings.open(Environment.SYSTEM, on.config));
    on.say("followed");
    parts.condition.promoted(requests.promoted());
    on.say("own");
    on.awaitDrained();
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("followed");
    assertThat(on.keeper.durableOffset()).isNegative();
    settle();

    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(on.keeper.durableOffset()).isEqualTo(on.stream.offset());
  }
}
