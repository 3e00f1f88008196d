package dev.millrace.engine.persistence.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle.Purpose;
import dev.millrace.engine.persistence.lifecycle.BaseRequests.Cause;
import dev.millrace.engine.persistence.stream.AofSettings;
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

  private final Dataset dataset = new Dataset(Environment.SYSTEM, new Config(), new Clients());
  private StreamOnDisk store;
  private StorageParts parts;
  private BaseRequests requests;
  private long nowMillis;

  @BeforeEach
  void begin() {
    store = new StreamOnDisk(directory);
    parts = new StorageParts(store, dataset, () -> nowMillis);
    requests = parts.requests;
  }

  @AfterEach
  void end() throws IOException {
    dataset.close();
    store.close();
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
          store.stream.publish();
          return !store.lifeCycle.state().isChanging() && !parts.snapshots.isRunning();
        });
  }

  private Path replicaAofDirectory() {
    return directory.resolve("appendonlydir-replicas");
  }

  /**
   * Makes AOF writing fail permanently, by creating a directory with the name of the next segment
   * file.
   */
  private void failJournal(Path aof) throws IOException {
    store.appendEcho("before");
    store.awaitWritten();
    Path obstacle =
        Files.createDirectory(aof.resolve(new SegmentName(store.stream.offset()).fileName()));
    store.stream.roll();
    await().until(() -> store.aof.state() == JournalState.FAILED);
    Files.delete(obstacle);
  }

  @Test
  void shouldNotCreateAnAofOnceTheServerIsStopping() {
    requests.close();
    requests.add(Cause.APPENDONLY);
    requests.startForReplicas();
    settle();

    assertThat(store.lifeCycle.state()).isEqualTo(LogState.OFF);
  }

  @Test
  void enablingAppendonlyShouldReplaceAnAofThatOnlyServesReplicas() {
    requests.startForReplicas();
    settle();
    assertThat(replicaAofDirectory()).isNotEmptyDirectory();

    parts.loading.begin(Loading.Kind.ASYNC, -1, 0);
    requests.add(Cause.APPENDONLY);
    settle();
    assertThat(store.lifeCycle.purpose()).isEqualTo(Purpose.REPLICAS);
    assertThat(requests.isStartingForRestart()).isTrue();

    parts.loading.end();
    settle();
    assertThat(store.lifeCycle.state()).isEqualTo(LogState.RUNNING);
    assertThat(store.lifeCycle.isReadAtStart()).isTrue();
    assertThat(requests.isStartingForRestart()).isFalse();
    assertThat(requests.count()).isOne();
    await().untilAsserted(() -> assertThat(replicaAofDirectory()).doesNotExist());
  }

  @Test
  void anAofRequestedDuringAFullSyncShouldStartAtTheOffsetOfThatSync() {
    AofLifeCycle.Change sync =
        store.lifeCycle.begin(LogState.SWITCHING, Purpose.NONE, "a full sync");
    requests.startForReplicas();
    store.awaitDrained();
    sync.restartStream(1_000_000, 0);
    sync.done();
    settle();

    assertThat(store.lifeCycle.purpose()).isEqualTo(Purpose.REPLICAS);
    assertThat(store.aof.require().held().start()).isEqualTo(1_000_000);
  }

  @Test
  void disablingAppendonlyShouldCancelAPendingAofCreation() {
    requests.add(Cause.APPENDONLY);
    requests.appendonlyOff();
    settle();

    assertThat(store.lifeCycle.state()).isEqualTo(LogState.OFF);
  }

  @Test
  void aFailedAofCreationShouldBeRetriedAfterADelay() throws IOException {
    try (LogDirectories others = new LogDirectories(Environment.SYSTEM, store.config)) {
      others.lock(directory.resolve("appendonlydir"), Duration.ZERO);
      requests.add(Cause.APPENDONLY);
      settle();
    }
    settle();
    assertThat(store.lifeCycle.state()).isEqualTo(LogState.OFF);

    nowMillis += 2000;
    settle();
    assertThat(store.lifeCycle.isReadAtStart()).isTrue();
  }

  @Test
  void oneSnapshotShouldSatisfyAllPendingRequests() throws IOException {
    store.lifeCycle.resume(AofSettings.open(Environment.SYSTEM, store.config));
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
    failJournal(replicaAofDirectory());
    settle();

    assertThat(store.aof.require().isInMemory()).isTrue();
    store.appendEcho("kept");
    store.awaitWritten();
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("kept");
    await().untilAsserted(() -> assertThat(replicaAofDirectory()).doesNotExist());
  }

  @Test
  void shouldRefuseWritesUntilAFailedAofIsRecreated() throws IOException {
    store.lifeCycle.resume(AofSettings.open(Environment.SYSTEM, store.config));
    failJournal(directory.resolve("appendonlydir"));
    requests.run(nowMillis);
    assertThat(store.lifeCycle.state()).isEqualTo(LogState.RENEWING);
    assertThat(store.lifeCycle.writeError()).isEqualTo(JournalState.FAILED);
    settle();

    assertThat(store.lifeCycle.writeError()).isNull();
    assertThat(store.aof.require().bases())
        .extracting(BaseInfo::offset)
        .containsExactly(store.stream.offset());
  }

  @Test
  void l5_aPromotedReplicaShouldNotAppendToAnAofThatDiffersFromItsDataset() throws IOException {
    store.lifeCycle.resume(AofSettings.open(Environment.SYSTEM, store.config));
    store.appendEcho("followed");
    parts.condition.promoted(requests.promoted());
    store.appendEcho("own");
    store.awaitDrained();
    assertThat(StreamOnDisk.echoedText(store.aof.require())).isEqualTo("followed");
    assertThat(store.lifeCycle.durableOffset()).isNegative();
    settle();

    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(store.lifeCycle.durableOffset()).isEqualTo(store.stream.offset());
  }
}
