package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.Lifecycle.Shutdown;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.core.DatasetFixture;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ShutdownProgress;
import dev.millrace.engine.persistence.AofLoss;
import dev.millrace.engine.persistence.StorageAtShutdown;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.replication.ReplicasAtShutdown;
import dev.millrace.engine.replication.attached.AttachedReplicas;
import dev.millrace.engine.replication.resync.Consensus;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a requested shutdown completes and when the server keeps running. */
class ServerLifecycleTest {
  private static final Shutdown NOW = new Shutdown(null, true, false);
  private static final Shutdown FORCED = new Shutdown(null, false, true);
  private static final String SHUTDOWN_FAILED = "Errors trying to SHUTDOWN. Check logs.";

  private final DatasetFixture fixture = new DatasetFixture();
  private final AttachedReplicas replicas = new AttachedReplicas();
  private final Client replica = fixture.dataset.newInternalClient(7);

  private final Loading loading = new Loading();
  private final List<String> errors = new ArrayList<>();
  private long nowMillis = 1_000_000;
  private long streamEnd = 100;
  private boolean logComplete = true;
  private boolean logFailed;
  private boolean failingOver;
  private boolean isChecking;
  private boolean needsRepair;
  private boolean baseAwaited;
  private long unwritableBytes;
  private int exitCalls;
  private boolean snapshotRuns;

  private int savesStarted;
  private Consumer<Result> saveEnded = _ -> {};
  private final ShutdownProgress progress = new ShutdownProgress();
  private final ShutdownWatchdog forcedEnd =
      new ShutdownWatchdog(Environment.SYSTEM, progress::steps, () -> {});
  private final ServerLifecycle lifecycle =
      new ServerLifecycle(
          fixture.config,
          () -> nowMillis,
          fixture.clients,
          new ReplicasAtShutdown(
              replicas.all, () -> streamEnd, () -> Consensus.NONE, () -> failingOver),
          new Disk(),
          loading,
          progress,
          Supervision.NONE,
          new ServerLifecycle.ExitActions(() -> exitCalls++, forcedEnd));

  /** Fake storage. The test sets the state of the AOF, and decides when a save finishes. */
  private final class Disk implements StorageAtShutdown {
    @Override
    public boolean isComplete() {
      return logComplete;
    }

    @Override
    public boolean hasDump() {
      return false;
    }

    @Override
    public boolean hasLogFailed() {
      return logFailed;
    }

    @Override
    public long unwritableBytes() {
      return unwritableBytes;
    }

    @Override
    public boolean isCheckAwaited() {
      return isChecking;
    }

    @Override
    public boolean needsRepair() {
      return needsRepair;
    }

    @Override
    public boolean isBaseAwaited(boolean isForStockToo) {
      return baseAwaited;
    }

    @Override
    public void resetFinalCheck() {}

    @Override
    public boolean trySave(Consumer<Result> ended) {
      if (snapshotRuns) {
        return false;
      }
      snapshotRuns = true;
      savesStarted++;
      saveEnded = ended;
      return true;
    }
  }

  private void endSave(Result result) {
    snapshotRuns = false;
    saveEnded.accept(result);
    lifecycle.endOfRound();
  }

  @BeforeEach
  void disablePersistence() throws ConfigException {
    set("appendonly", "no");
    set("save", "");
    set("shutdown-timeout", "10");
  }

  @AfterEach
  void closeWithoutLeaks() {
    fixture.close();
  }

  private void set(String directive, String value) throws ConfigException {
    fixture.config.set(List.of(directive, value), false);
  }

  private void shutdown(Shutdown how) {
    lifecycle.shutdown(how, errors::add);
    lifecycle.endOfRound();
  }

  @Test
  void shouldWaitUntilAllReplicasHaveCaughtUp() {
    replicas.attach(fixture.dataset.newInternalClient(8), 100);
    replicas.attach(replica, 60);
    shutdown(Shutdown.DEFAULT);
    lifecycle.endOfRound();
    assertThat(exitCalls).isZero();
    assertThat(fixture.clients.pauses().holdsWrites()).isTrue();
    assertThat(lifecycle.remainingMillis()).isEqualTo(10_000);

    replicas.acknowledge(replica, 99);
    lifecycle.endOfRound();
    assertThat(exitCalls).isZero();
    replicas.acknowledge(replica, 100);
    lifecycle.endOfRound();
    assertThat(exitCalls).isOne();
    assertThat(errors).isEmpty();
  }

  @Test
  void shouldRefuseToExitWhileTheAofNeedsRepair() throws ConfigException {
    set("appendonly", "yes");
    isChecking = true;
    shutdown(Shutdown.DEFAULT);
    assertThat(errors).isEmpty();

    isChecking = false;
    needsRepair = true;
    lifecycle.endOfRound();
    assertThat(exitCalls).isZero();
    assertThat(errors).containsExactly(SHUTDOWN_FAILED);

    shutdown(new Shutdown(true, false, false));
    endSave(Result.DONE);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldWaitForAPendingAofRewrite() throws ConfigException {
    set("appendonly", "yes");
    baseAwaited = true;
    shutdown(Shutdown.DEFAULT);
    lifecycle.endOfRound();
    assertThat(exitCalls).isZero();
    baseAwaited = false;
    lifecycle.endOfRound();
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldExitWithStatusOneAfterAofDataLoss() {
    shutdown(FORCED);
    List<Exit> exits =
        EnumSet.complementOf(EnumSet.of(AofLoss.NONE)).stream().map(lifecycle::exitAfter).toList();
    assertThat(exits).doesNotHaveDuplicates().allMatch(exit -> exit.status() == 1);
    assertThat(lifecycle.exitAfter(AofLoss.NONE).status()).isZero();
  }

  @Test
  void shouldWaitNoLongerThanTheTimeout() {
    replicas.attach(replica, 60);
    shutdown(Shutdown.DEFAULT);
    nowMillis += 9_999;
    lifecycle.endOfRound();
    assertThat(exitCalls).isZero();
    assertThat(lifecycle.remainingMillis()).isOne();
    nowMillis++;
    lifecycle.endOfRound();
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldNotWaitForReplicasOnShutdownNow() {
    replicas.attach(replica, 60);
    shutdown(NOW);
    assertThat(exitCalls).isOne();
    assertThat(fixture.clients.pauses().holdsWrites()).isTrue();
    assertThat(lifecycle.abortShutdown()).as("it is too late").isFalse();
  }

  @Test
  void shouldNotWaitForReplicasWhenTheTimeoutIsZero() throws ConfigException {
    replicas.attach(replica, 60);
    set("shutdown-timeout", "0");
    shutdown(Shutdown.DEFAULT);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldExitOnceTheDatasetIsSaved() throws ConfigException {
    set("save", "900 1");
    shutdown(Shutdown.DEFAULT);
    lifecycle.endOfRound();
    assertThat(savesStarted).isOne();
    assertThat(exitCalls).isZero();
    endSave(Result.DONE);
    assertThat(exitCalls).isOne();
  }

  @Test
  void aFailedFinalSaveShouldNotKeepAServerWithAnAofFromExiting() throws ConfigException {
    set("save", "900 1");
    set("appendonly", "yes");
    shutdown(Shutdown.DEFAULT);
    assertThat(savesStarted).isOne();
    endSave(Result.FAILED);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shutdownSaveShouldSaveEvenWithoutSavePoints() {
    shutdown(new Shutdown(true, false, false));
    assertThat(savesStarted).isOne();
    assertThat(exitCalls).isZero();
  }

  @Test
  void theFinalSaveShouldWaitForARunningSnapshot() throws ConfigException {
    set("save", "900 1");
    snapshotRuns = true;
    shutdown(Shutdown.DEFAULT);
    assertThat(savesStarted).isZero();

    endSave(Result.DONE);
    assertThat(savesStarted).isOne();
    assertThat(exitCalls).isZero();
    endSave(Result.DONE);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldPauseWritesDuringTheFinalSave() throws ConfigException {
    set("save", "900 1");
    shutdown(Shutdown.DEFAULT);
    assertThat(fixture.clients.pauses().holdsWrites()).isTrue();
    assertThat(progress.isInProgress()).isTrue();

    assertThat(lifecycle.abortShutdown()).isTrue();
    assertThat(fixture.clients.pauses().holdsWrites()).isFalse();
    assertThat(progress.isInProgress()).isFalse();
  }

  @Test
  void shouldRetryTheFinalSaveIfAFullSyncHasReplacedTheDataset() throws ConfigException {
    set("save", "900 1");
    shutdown(Shutdown.DEFAULT);
    endSave(Result.ABORTED);
    assertThat(savesStarted).isEqualTo(2);
    endSave(Result.DONE);
    assertThat(exitCalls).isOne();
    assertThat(errors).isEmpty();
  }

  @Test
  void shouldNotRetryTheFinalSaveIfAFullSyncHasEmptiedTheDataset() throws ConfigException {
    set("save", "900 1");
    shutdown(Shutdown.DEFAULT);
    loading.begin(Loading.Kind.BLOCKING, -1, nowMillis);
    endSave(Result.ABORTED);
    assertThat(savesStarted).isOne();
    assertThat(exitCalls).isOne();
  }

  @Test
  void aRepeatedShutdownShouldHonorNowAndNosave() throws ConfigException {
    set("save", "900 1");
    replicas.attach(replica, 60);
    shutdown(Shutdown.DEFAULT);
    shutdown(NOW);
    assertThat(savesStarted).isOne();
    shutdown(new Shutdown(false, false, false));
    assertThat(exitCalls).isOne();
    endSave(Result.ABORTED);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldStartNoSaveDuringAScript() throws ConfigException {
    set("save", "900 1");
    lifecycle.shutdown(Shutdown.DEFAULT, errors::add);
    lifecycle.duringScript();
    assertThat(savesStarted).isZero();
    assertThat(exitCalls).isZero();
  }

  @Test
  void theShutdownTimeoutShouldApplyDuringAScript() {
    replicas.attach(replica, 60);
    lifecycle.shutdown(Shutdown.DEFAULT, errors::add);
    nowMillis += 10_000;
    lifecycle.duringScript();
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldKeepRunningWhenTheFinalSaveFails() throws ConfigException {
    set("save", "900 1");
    replicas.attach(replica, 60);
    shutdown(Shutdown.DEFAULT);
    shutdown(Shutdown.DEFAULT);
    replicas.acknowledge(replica, 100);
    lifecycle.endOfRound();
    assertThat(fixture.clients.pauses().holdsWrites()).isTrue();
    endSave(Result.FAILED);
    assertThat(exitCalls).isZero();
    assertThat(errors).containsExactly(SHUTDOWN_FAILED, SHUTDOWN_FAILED);
    assertThat(fixture.clients.pauses().holdsWrites()).isFalse();
    assertThat(lifecycle.remainingMillis()).isEqualTo(-1);

    shutdown(FORCED);
    endSave(Result.FAILED);
    assertThat(exitCalls).isOne();
  }

  @Test
  void aShutdownThatIsWaitingForReplicasCanBeAborted() {
    replicas.attach(replica, 60);
    shutdown(Shutdown.DEFAULT);
    assertThat(lifecycle.abortShutdown()).isTrue();
    assertThat(errors).containsExactly(SHUTDOWN_FAILED);
    assertThat(fixture.clients.pauses().holdsWrites()).isFalse();

    replicas.acknowledge(replica, 100);
    nowMillis += 10_000;
    lifecycle.endOfRound();
    assertThat(exitCalls).isZero();
    assertThat(lifecycle.abortShutdown()).isFalse();
  }

  @Test
  void aSecondShutdownShouldNotReuseTheRdbSaveOfAnAbortedShutdown() throws ConfigException {
    set("save", "900 1");
    shutdown(Shutdown.DEFAULT);
    assertThat(lifecycle.abortShutdown()).isTrue();
    shutdown(Shutdown.DEFAULT);
    endSave(Result.DONE);
    assertThat(exitCalls).isZero();
    endSave(Result.DONE);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldRefuseToExitWhileTheAofIsIncomplete() throws ConfigException {
    set("appendonly", "yes");
    logComplete = false;
    shutdown(Shutdown.DEFAULT);
    assertThat(exitCalls).isZero();
    assertThat(errors).containsExactly(SHUTDOWN_FAILED);
    shutdown(FORCED);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldRefuseToExitWhileAFullDiskBlocksAofWrites() throws ConfigException {
    set("appendonly", "yes");
    unwritableBytes = 1;
    shutdown(Shutdown.DEFAULT);
    assertThat(exitCalls).isZero();
    assertThat(errors).containsExactly(SHUTDOWN_FAILED);
    unwritableBytes = 0;
    shutdown(Shutdown.DEFAULT);
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldDiscardUnwritableAofDataOnShutdownNosave() throws ConfigException {
    set("appendonly", "yes");
    unwritableBytes = 1;
    shutdown(new Shutdown(false, false, false));
    assertThat(exitCalls).isOne();
  }

  @Test
  void shouldNotSaveAPartiallyLoadedDataset() throws ConfigException {
    set("save", "900 1");
    loading.begin(Loading.Kind.BLOCKING, -1, nowMillis);
    shutdown(Shutdown.DEFAULT);
    assertThat(savesStarted).isZero();
    assertThat(exitCalls).isOne();
  }

  @Test
  void aShutdownDuringAScriptShouldWaitUntilTheScriptsWritesAreReplicated() throws ConfigException {
    set("save", "900 1");
    replicas.attach(replica, 100);
    lifecycle.shutdown(Shutdown.DEFAULT, errors::add);
    lifecycle.duringScript();
    nowMillis += 60_000;
    streamEnd = 150;

    lifecycle.endOfRound();
    assertThat(savesStarted).isZero();
    replicas.acknowledge(replica, 150);
    lifecycle.endOfRound();
    assertThat(savesStarted).isOne();
  }

  @Test
  void shouldWaitForAFailoverInProgress() {
    failingOver = true;
    shutdown(Shutdown.DEFAULT);
    assertThat(exitCalls).isZero();
    failingOver = false;
    lifecycle.endOfRound();
    assertThat(exitCalls).isOne();
  }

  @Test
  void afterAnAofFailureTheServerShouldRefuseToExitWithoutAnRdbSave() throws ConfigException {
    set("appendonly", "yes");
    logFailed = true;
    shutdown(Shutdown.DEFAULT);
    assertThat(errors).containsExactly(SHUTDOWN_FAILED);

    unwritableBytes = 1;
    shutdown(new Shutdown(true, false, false));
    assertThat(exitCalls).isZero();
    endSave(Result.DONE);
    assertThat(exitCalls).isOne();
  }
}
