package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.admin.Persistence.Outcome;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.DatasetFixture;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.lifecycle.StorageParts;
import dev.millrace.engine.persistence.lifecycle.StreamOnDisk;
import dev.millrace.engine.persistence.rdb.RdbSaves;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.recovery.DatasetLoader;
import dev.millrace.engine.recovery.LoadProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the scheduling of RDB saves and AOF rewrites. The test acts as the executor, so a snapshot
 * stays in progress until the test completes it.
 */
@Timeout(30)
class ServerPersistenceTest {
  private static final int KEYS = 1000;

  @TempDir Path directory;
  private final DatasetFixture fixture = new DatasetFixture();
  private final Client client = fixture.dataset.call.client();

  private final List<String> results = new ArrayList<>();
  private long nowMillis = 1_000_000;
  private StorageParts parts;
  private Path file;
  private StreamOnDisk store;
  private Snapshots snapshots;
  private RdbSaves saves;
  private Bases bases;
  private SaveRequests saveRequests;
  private ServerPersistence persistence;
  private PersistenceFacts facts;

  @BeforeEach
  void begin() throws ConfigException {
    file = directory.resolve("dump.rdb");
    store = new StreamOnDisk(directory);
    set("appendonly", "no");
    set("save", "900 1");
    fixture.fill(KEYS);
    Dataset dataset = fixture.dataset;
    parts = new StorageParts(store, dataset, () -> nowMillis);
    snapshots = parts.snapshots;
    bases = parts.bases;
    saves =
        new RdbSaves(
            snapshots,
            () -> file,
            () -> parts.headers.ofFile(store.stream.offset()),
            parts.dumps,
            parts.position::history,
            0,
            () -> 0);
    saveRequests = new SaveRequests(store.config.persistence, dataset.call, snapshots, saves);
    persistence =
        new ServerPersistence(
            dataset.call, () -> nowMillis, snapshots, saves, saveRequests, parts.requests, bases);
    facts =
        new PersistenceFacts(
            store.config.persistence,
            dataset,
            saveRequests,
            parts.requests,
            store.lifeCycle,
            bases,
            store.aof,
            () -> {
              throw new AssertionError("the disk is not asked");
            },
            () -> false);
  }

  @AfterEach
  void closeWithoutLeaks() throws IOException {
    finish();
    fixture.close();
    store.close();
  }

  @Test
  void shouldRetryAFailedSaveAndThenAcceptWritesAgain() throws IOException {
    DueSaves due = new DueSaves(store.config.persistence.save::value, saves, () -> 0);
    Path missing = directory.resolve("missing");
    file = missing.resolve("dump.rdb");
    save(false, "first");
    finish();
    assertThat(saveRequests.forbidWrites()).isTrue();
    assertThat(due.retry(saves.endedMillis() + 4_999)).isFalse();
    assertThat(due.retry(saves.endedMillis() + 5_000)).isTrue();
    finish();
    assertThat(saves.failuresInARow()).isEqualTo(2);

    Files.createDirectory(missing);
    assertThat(due.retry(saves.endedMillis() + 5_000)).isTrue();
    finish();

    assertThat(file).exists();
    assertThat(saveRequests.forbidWrites()).isFalse();
    assertThat(due.retry(saves.endedMillis() + 3_600_000)).isFalse();
  }

  @Test
  void aFailedSaveInTheForegroundShouldNotStopWrites() {
    file = directory.resolve("missing").resolve("dump.rdb");
    persistence.saveInForeground(saved -> results.add("saved: " + saved));
    finish();

    assertThat(results).containsExactly("saved: false");
    assertThat(saveRequests.forbidWrites()).isFalse();
  }

  private void set(String directive, String value) throws ConfigException {
    store.config.set(List.of(directive, value), false);
  }

  private Outcome save(boolean mayWait, String name) {
    return persistence.save(
        mayWait, saved -> results.add(name + (saved ? " saved" : " not saved")));
  }

  /**
   * Completes the running snapshot. Another snapshot can start at the next call of {@link
   * #nextRound}.
   */
  private void finish() {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          snapshots.run(nowMillis);
          parts.ring.runControl();
          return !snapshots.isRunning();
        });
  }

  private void nextRound() {
    nowMillis++;
    persistence.run(nowMillis);
  }

  private long keysInFile() throws IOException {
    assertThat(file).exists();
    try (DatasetFixture other = new DatasetFixture()) {
      new DatasetLoader(store.config, other.dataset, new CommandTable(), LoadProgress.NONE)
          .loadRdbFile(source -> {});
      return other.dataset.keyspace.size();
    }
  }

  @Test
  void shouldNotSaveThePartialWritesOfAnAbortedScript() {
    fixture.dataset.effects.seal();

    assertThat(save(false, "torn")).isEqualTo(Outcome.STARTED);
    finish();

    assertThat(results).containsExactly("torn not saved");
    assertThat(file).doesNotExist();
  }

  @Test
  void shouldNotStartARewriteWhileTheAofIsBeingReplaced() throws IOException {
    AofLifeCycle.Change change = store.startForReplicas();
    persistence.takeBase();
    assertThat(parts.canBeginBase()).isFalse();
    assertThat(bases.isInProgress()).isFalse();

    store.completeInMemory(change);
    nextRound();
    assertThat(bases.isInProgress()).isTrue();
  }

  @Test
  void shouldTakeOneSnapshotAtATime() throws IOException {
    assertThat(save(false, "first")).isEqualTo(Outcome.STARTED);
    assertThat(save(true, "second")).isEqualTo(Outcome.ALREADY);
    assertThat(persistence.takeBase()).isEqualTo(Outcome.SCHEDULED);
    assertThat(facts.saveStartedMillis()).isEqualTo(nowMillis);
    nextRound();
    assertThat(bases.isInProgress()).isFalse();
    assertThat(facts.isBaseScheduled()).isTrue();

    finish();
    assertThat(results).containsExactly("first saved");
    assertThat(keysInFile()).isEqualTo(KEYS);
    nextRound();
    assertThat(bases.isInProgress()).isTrue();
    assertThat(facts.isBaseScheduled()).isFalse();
    assertThat(facts.baseStartedMillis()).isEqualTo(nowMillis);

    assertThat(persistence.takeBase()).isEqualTo(Outcome.ALREADY);
    assertThat(save(false, "third")).isEqualTo(Outcome.BUSY);
    assertThat(save(true, "fourth")).isEqualTo(Outcome.SCHEDULED);
    nextRound();
    assertThat(saves.isSaving()).isFalse();
    finish();
    assertThat(facts.lastBaseOk()).isTrue();
    nextRound();
    assertThat(saves.isSaving()).isTrue();
    finish();
    assertThat(results).containsExactly("first saved", "fourth saved");
    assertThat(facts.saves()).isEqualTo(2);
    assertThat(facts.bases()).isOne();
  }

  @Test
  void shouldDeferSnapshotsUntilTheTransactionEnds() {
    client.executing();
    assertThat(persistence.takeBase()).isEqualTo(Outcome.SCHEDULED);
    assertThat(save(false, "its own")).isEqualTo(Outcome.SCHEDULED);
    assertThat(snapshots.isRunning()).isFalse();
    client.executed(0);

    nextRound();
    assertThat(saves.isSaving()).isTrue();
    finish();
    nextRound();
    assertThat(bases.isInProgress()).isTrue();
  }

  @Test
  void shouldDeferAnAofRewriteOnADivergedReplica() {
    parts.condition.diverged();
    assertThat(persistence.takeBase()).isEqualTo(Outcome.SCHEDULED);
    nextRound();
    assertThat(snapshots.isRunning()).isFalse();
    parts.condition.baseWritten();
    nextRound();
    assertThat(bases.isInProgress()).isTrue();
  }

  @Test
  void aRewriteShouldAddABaseSnapshotToTheAof() throws IOException {
    store.lifeCycle.resume(AofSettings.open(Environment.SYSTEM, store.config));
    store.appendEcho("more");
    assertThat(persistence.takeBase()).isEqualTo(Outcome.STARTED);
    long offset = bases.cutOffset();
    finish();
    assertThat(store.aof.require().bases().getFirst().offset()).isEqualTo(offset);
    assertThat(facts.baseBytes()).isPositive();
    store.appendEcho("after");
    assertThat(facts.aofBytes()).isEqualTo(facts.baseBytes() + store.stream.offset() - offset);
  }

  @Test
  void flushallShouldCancelTheRunningSaveAndStartANewSave() throws IOException {
    assertThat(save(false, "full")).isEqualTo(Outcome.STARTED);
    BooleanSupplier isUnsaved = flushAll();
    nextRound();
    finish();
    assertThat(results).containsExactly("full not saved");
    assertThat(file).doesNotExist();
    assertThat(saveRequests.forbidWrites()).isFalse();

    nextRound();
    assertThat(saves.isSaving()).isTrue();
    assertThat(facts.isSaving()).as("nobody has asked for it").isFalse();
    assertThat(save(false, "empty")).isEqualTo(Outcome.STARTED);
    assertThat(facts.isSaving()).isTrue();
    assertThat(isUnsaved.getAsBoolean()).isTrue();
    finish();
    assertThat(isUnsaved.getAsBoolean()).isFalse();
    assertThat(keysInFile()).isZero();
    nextRound();
    finish();
    assertThat(results).containsExactly("full not saved", "empty saved");
  }

  @Test
  void aSecondFlushallShouldWaitForASecondRdbSave() throws IOException {
    BooleanSupplier first = flushAll();
    fixture.fill(KEYS);
    nextRound();
    BooleanSupplier second = flushAll();
    assertThat(persistence.cancelSave()).isEqualTo(Persistence.Cancelled.NOTHING);
    finish();
    assertThat(first.getAsBoolean()).isFalse();
    assertThat(second.getAsBoolean()).isTrue();

    nextRound();
    finish();
    assertThat(second.getAsBoolean()).isFalse();
    assertThat(keysInFile()).isZero();
  }

  @Test
  void flushallShouldReplyEvenIfTheRdbSaveFails() {
    file = directory.resolve("missing/dump.rdb");
    BooleanSupplier isUnsaved = flushAll();
    nextRound();
    finish();
    assertThat(isUnsaved.getAsBoolean()).isFalse();
    assertThat(saves.lastOk()).isFalse();
  }

  private BooleanSupplier flushAll() {
    BooleanSupplier isUnsaved = Objects.requireNonNull(persistence.flushingAll());
    fixture.dataset.keyspace.flush(false);
    return isUnsaved;
  }

  @Test
  void flushallShouldNotSaveWithoutSavePoints() throws ConfigException {
    set("save", "");
    assertThat(persistence.flushingAll()).isNull();
    nextRound();
    assertThat(snapshots.isRunning()).isFalse();
  }

  @Test
  void aFailedSaveShouldStopWritesUntilASaveSucceeds() throws ConfigException {
    file = directory.resolve("missing/dump.rdb");
    save(false, "nowhere");
    finish();
    assertThat(results).containsExactly("nowhere not saved");
    assertThat(saveRequests.forbidWrites()).isTrue();
    set("stop-writes-on-bgsave-error", "no");
    assertThat(saveRequests.forbidWrites()).isFalse();
    set("stop-writes-on-bgsave-error", "yes");
    file = directory.resolve("dump.rdb");
    save(false, "somewhere");
    finish();
    assertThat(saveRequests.forbidWrites()).isFalse();
  }
}
