package dev.millrace.engine.server;

import dev.millrace.engine.admin.Lifecycle;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Pauses;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ShutdownProgress;
import dev.millrace.engine.core.ShutdownProgress.Stage;
import dev.millrace.engine.persistence.AofLoss;
import dev.millrace.engine.persistence.StorageAtShutdown;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.replication.ReplicasAtShutdown;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a shutdown requested by SHUTDOWN or a signal. Writes are paused first, so that the replicas
 * and the final save have every acknowledged write. The server waits up to {@code shutdown-timeout}
 * for all replicas to catch up.
 *
 * <p>If the RDB file follows the save points, the server then saves it. Beside a sound AOF, a
 * failure of that save does not cancel the shutdown.
 *
 * <p>Owned by: executor thread.
 */
final class ServerLifecycle implements Lifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(ServerLifecycle.class);
  private static final long SECOND_MILLIS = 1000;

  /**
   * The two ways to end the server: a graceful stop and a forced halt.
   *
   * @param exit starts the graceful stop on another thread and returns
   */
  record ExitActions(Runnable exit, ShutdownWatchdog forced) {}

  private final Config config;
  private final LongSupplier clockMillis;
  private final Clients clients;
  private final ReplicasAtShutdown replicas;
  private final StorageAtShutdown storage;
  private final Loading loading;
  private final ShutdownProgress progress;
  private final Supervision supervision;
  private final ExitActions exitActions;

  /** The failure callbacks of all shutdown requests, called if the shutdown is cancelled. */
  private final List<Consumer<String>> failureCallbacks = new ArrayList<>();

  private Shutdown options = Shutdown.DEFAULT;
  private long deadlineMillis;
  private boolean waitsForScript;

  /**
   * Creates the shutdown state machine.
   *
   * @param clockMillis a clock that keeps advancing while a script runs
   */
  ServerLifecycle(
      Config config,
      LongSupplier clockMillis,
      Clients clients,
      ReplicasAtShutdown replicas,
      StorageAtShutdown storage,
      Loading loading,
      ShutdownProgress progress,
      Supervision supervision,
      ExitActions exitActions) {
    this.config = config;
    this.clockMillis = clockMillis;
    this.clients = clients;
    this.replicas = replicas;
    this.storage = storage;
    this.loading = loading;
    this.progress = progress;
    this.supervision = supervision;
    this.exitActions = exitActions;
  }

  @Override
  public void shutdown(Shutdown requested, Consumer<String> failed) {
    failureCallbacks.add(failed);
    options = options.and(requested);
    if (options.force()) {
      startForcedExitTimer();
    }
    if (!progress.isInProgress()) {
      begin();
    } else if (progress.stage() == Stage.SAVING && Boolean.FALSE.equals(options.save())) {
      decide();
    }
    advance();
  }

  @Override
  public void startForcedExitTimer() {
    exitActions.forced.arm();
  }

  private void begin() {
    awaitReplicas();
    clients.pauses().holdWrites(Pauses.Holder.SHUTDOWN, true);
    storage.resetFinalCheck();
    if (timeoutMillis() != 0) {
      replicas.leave();
      if (!replicas.haveAllCaughtUp()) {
        LOG.info("Waiting for replicas before shutting down.");
      }
    }
  }

  private void awaitReplicas() {
    progress.enter(Stage.AWAITS_REPLICAS);
    deadlineMillis = clockMillis.getAsLong() + timeoutMillis();
  }

  private long timeoutMillis() {
    return options.now() ? 0 : config.server.shutdownTimeout.value() * SECOND_MILLIS;
  }

  /**
   * Advances the shutdown after each executor loop iteration. Only this method starts the final RDB
   * save.
   */
  void endOfRound() {
    if (!progress.isWaiting()) {
      return;
    }
    if (waitsForScript) {
      // The script that delayed the shutdown has ended. Wait for the replicas again, because they
      // need the script's writes.
      waitsForScript = false;
      awaitReplicas();
    }
    advance();
    if (progress.stage() == Stage.AWAITS_SAVE && storage.trySave(this::saveEnded)) {
      progress.enter(Stage.SAVING);
    }
  }

  /**
   * Advances the shutdown while an unkillable script is running. A script is unkillable if it has
   * written data or runs in a transaction.
   *
   * <p>If the shutdown needs a snapshot, it waits for the script to end, to avoid saving half of
   * the script's writes. Otherwise the server exits without waiting. That is safe, because none of
   * the script's writes are in the AOF yet.
   */
  void duringScript() {
    advance();
    if (progress.stage() == Stage.AWAITS_SAVE && options.save() == null && isAofSufficient()) {
      // A dump that only follows the save points beside an AOF is not worth an endless wait.
      exit();
    } else if ((progress.stage() == Stage.AWAITS_BASE || progress.stage() == Stage.AWAITS_SAVE)
        && !waitsForScript) {
      waitsForScript = true;
      LOG.warn(
          "The shutdown cannot save the dataset until the running script ends, because it has"
              + " written or is part of a transaction. To exit without saving, send SHUTDOWN NOSAVE"
              + " FORCE.");
    }
  }

  private void advance() {
    switch (progress.stage()) {
      case AWAITS_REPLICAS -> {
        // Report progress while waiting for replicas. SHUTDOWN FORCE has a watchdog that would
        // otherwise halt the server. This wait cannot hang, because it has its own timeout.
        progress.step();
        if (options.now() || replicas.haveAllCaughtUp() || remainingMillis() == 0) {
          replicas.logStatus();
          decide();
        }
      }
      case AWAITS_CHECK, AWAITS_BASE, AWAITS_SAVE -> decide();
      case SERVING, SAVING, EXITING -> {}
    }
  }

  @Override
  public boolean isShuttingDown() {
    return progress.isInProgress();
  }

  /** How much longer a shutdown may wait for replicas; -1 if no shutdown is in progress. */
  long remainingMillis() {
    if (progress.stage() == Stage.AWAITS_REPLICAS) {
      return Math.max(0, deadlineMillis - clockMillis.getAsLong());
    }
    return isShuttingDown() ? 0 : -1;
  }

  /** Decides the shutdown's next step: fail, wait for the AOF, save the RDB file, or exit. */
  private void decide() {
    boolean appendonly = config.persistence.appendonly.value();
    boolean checksLog = appendonly && !options.force();
    boolean isLoading = loading.isBlocking();
    if (checksLog && !isLoading && !storage.isComplete()) {
      LOG.warn(
          "Writing initial AOF, can't exit. Try again once it is written, or exit without an AOF"
              + " with SHUTDOWN FORCE.");
      fail();
      return;
    }
    boolean hasFailed = checksLog && storage.hasLogFailed();
    long unwritable = checksLog && !hasFailed ? storage.unwritableBytes() : 0;
    if (hasFailed && options.save() == null) {
      LOG.warn(
          "The AOF has failed, can't exit: the next start may not find the dataset. Try again once"
              + " the AOF is renewed, save the dataset to the RDB file with SHUTDOWN SAVE, or exit"
              + " without it with SHUTDOWN NOSAVE.");
      fail();
    } else if (unwritable > 0 && !Boolean.FALSE.equals(options.save())) {
      LOG.warn(
          "The last {} bytes of writes cannot be written to the AOF, can't exit. Free disk space"
              + " and try again, or discard them with SHUTDOWN NOSAVE.",
          unwritable);
      fail();
    } else if (checksLog && !isLoading && storage.isCheckAwaited()) {
      progress.enter(Stage.AWAITS_CHECK);
    } else if (checksLog
        && !isLoading
        && storage.isBaseAwaited(!Boolean.FALSE.equals(options.save()))) {
      progress.enter(Stage.AWAITS_BASE);
    } else if (checksLog && options.save() == null && storage.needsRepair()) {
      LOG.warn(
          "A file of the AOF is missing or corrupt and the AOF could not be repaired, can't exit:"
              + " the next start would not find the dataset. Free disk space and try again, save"
              + " the dataset to the RDB file with SHUTDOWN SAVE, or exit without it with SHUTDOWN"
              + " NOSAVE.");
      fail();
    } else if (isLoading || !wantsRdbFile()) {
      // A partly loaded dataset must not overwrite the complete RDB file.
      exit();
    } else if (progress.stage() != Stage.AWAITS_SAVE) {
      progress.enter(Stage.AWAITS_SAVE);
      supervision.saving();
    }
  }

  private boolean wantsRdbFile() {
    Boolean save = options.save();
    return config.mode().hasDataset()
        && (save == null ? config.persistence.followsSavePoints(storage.hasDump()) : save);
  }

  private void saveEnded(SnapshotOutcome.Result result) {
    if (progress.stage() != Stage.SAVING) {
      // Ignore the result: the shutdown was aborted, or was changed to NOSAVE.
      return;
    }
    if (result == SnapshotOutcome.Result.ABORTED) {
      // The save was cancelled, usually because a full sync replaced the dataset. Try again.
      progress.enter(Stage.AWAITS_SAVE);
    } else if (result == SnapshotOutcome.Result.DONE) {
      exit();
    } else if (options.force() || (options.save() == null && isAofSufficient())) {
      LOG.warn("Error trying to save the DB. Exit anyway.");
      exit();
    } else {
      LOG.warn("Error trying to save the DB, can't exit.");
      fail();
    }
  }

  private boolean isAofSufficient() {
    return config.persistence.appendonly.value()
        && storage.isComplete()
        && !storage.hasLogFailed()
        && storage.unwritableBytes() == 0;
  }

  private void exit() {
    progress.enter(Stage.EXITING);
    exitActions.exit.run();
  }

  /**
   * Returns the exit status, which is 1 whenever the AOF may lack acknowledged writes. Call after
   * the executor has stopped.
   */
  Exit exitAfter(AofLoss loss) {
    return switch (loss) {
      case NONE -> Exit.CLEAN;
      case MISSING_FILE ->
          Exit.failed(
              "A file of the AOF is missing or corrupt: the next start cannot load the dataset from"
                  + " it");
      case FAILED ->
          Exit.failed("The AOF had failed before the shutdown: acknowledged writes may be lost");
      case UNWRITTEN_END ->
          Exit.failed("The end of the AOF could not be written or fsynced: its writes may be lost");
      // After a promotion to master, the AOF needed a new base snapshot. A normal shutdown waits
      // for that snapshot, so only a FORCE shutdown counts as failed.
      case NO_BASE_OF_PROMOTION ->
          options.force()
              ? Exit.failed(
                  "The AOF base that follows the promotion was not written (FORCE): the next start"
                      + " finds the dataset from before the promotion")
              : Exit.CLEAN;
    };
  }

  private void fail() {
    LOG.error("Errors trying to shut down the server. Check the logs for more information.");
    cancelShutdown();
  }

  private void cancelShutdown() {
    exitActions.forced.disarm();
    supervision.shutdownAborted();
    progress.enter(Stage.SERVING);
    options = Shutdown.DEFAULT;
    waitsForScript = false;
    replicas.cancelLeave();
    storage.resetFinalCheck();
    clients.pauses().holdWrites(Pauses.Holder.SHUTDOWN, false);
    List<Consumer<String>> callbacks = List.copyOf(failureCallbacks);
    failureCallbacks.clear();
    callbacks.forEach(each -> each.accept("Errors trying to SHUTDOWN. Check logs."));
  }

  @Override
  public boolean abortShutdown() {
    if (!progress.isWaiting()) {
      return false;
    }
    LOG.info("Shutdown manually aborted.");
    cancelShutdown();
    return true;
  }
}
