package dev.millrace.engine.persistence;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.files.DirectoryInUseException;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ShutdownProgress;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.lifecycle.LogState;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.ReplyGate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies changes to the AOF directives.
 *
 * <p>Owned by: executor thread.
 */
final class LogDirectives {

  private static final Logger LOG = LoggerFactory.getLogger(LogDirectives.class);

  private final PersistenceSettings settings;
  private final StreamStore store;
  private final CurrentAof aof;
  private final AofLifeCycle lifeCycle;
  private final ReplicationStream stream;
  private final ReplyGate gate;
  private final Storage storage;
  private final BaseRequests requests;
  private final DatasetPosition position;
  private final Loading loading;
  private final ShutdownProgress shutdown;
  private final Call call;

  LogDirectives(
      Storage storage,
      PersistenceSettings settings,
      Call call,
      Loading loading,
      ShutdownProgress shutdown) {
    this.storage = storage;
    this.settings = settings;
    this.store = storage.store();
    this.aof = store.aof();
    this.lifeCycle = storage.lifeCycle();
    this.stream = store.stream();
    this.gate = storage.waits().replyGate();
    this.requests = storage.baseRequests();
    this.position = store.position();
    this.call = call;
    this.loading = loading;
    this.shutdown = shutdown;
  }

  /** Registers the change listeners. The AOF was already opened with the current settings. */
  void watch() {
    settings.appendonly.onChange(this::appendonlyChanged);
    settings.appendfsync.onChange(this::configure);
    settings.aofRetentionSize.onChange(this::configure);
    settings.aofRetentionTime.onChange(this::configure);
    settings.aofSegmentSize.onChange(this::configure);
    settings.aofWriteBeforeReply.onChange(this::holdReplies);
    holdReplies();
  }

  private void holdReplies() {
    boolean awaitsFsync = AofSettings.repliesAwaitFsync(settings);
    store.repliesAwaitFsync(awaitsFsync);
    gate.awaitFsync(awaitsFsync);
  }

  private void configure() {
    stream.segmentBytes(lifeCycle.segmentBytes());
    holdReplies();
    LogOptions options = lifeCycle.options();
    SegmentedLog open = aof.current();
    if (open != null) {
      // Apply the options directly, in addition to sending the CONFIGURE event below. The AOF
      // writer may be waiting for disk space, and handles no events during that wait.
      open.configure(options);
    }
    stream.control(new JournalControl.Configure(options));
  }

  /**
   * Handles a change of {@code appendonly}. Turning it on starts an AOF with a snapshot of the
   * current dataset. After it is turned off, the server keeps writing the AOF until the next
   * restart, in order to serve replicas from it.
   */
  private void appendonlyChanged() throws ConfigException {
    if (!settings.appendonly.value()) {
      if (position.isDelayed()) {
        throw new ConfigException(
            "repl-apply-delay requires the AOF: set repl-apply-delay to 0 first");
      }
      if (requests.appendonlyOff()) {
        LOG.info("Killing running AOF rewrite child: the thread that writes the base");
      }
      storage.abandonedMark().update();
      return;
    }
    if (loading.isBlocking()) {
      throw new ConfigException(
          "the dataset is being loaded: set appendonly after loading has finished");
    }
    if (shutdown.stage() == ShutdownProgress.Stage.EXITING) {
      throw new ConfigException("the server is shutting down");
    }
    Path target =
        Files.exists(settings.logDirectory()) ? settings.logDirectory() : settings.directory();
    if (!lifeCycle.isForRestart() && !Files.isWritable(target)) {
      throw new ConfigException("Unable to turn on AOF: " + target + " is not writable");
    }
    try {
      storage.directories().lock(settings.logDirectory(), Duration.ZERO);
    } catch (DirectoryInUseException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
    turnOn();
    storage.abandonedMark().update();
  }

  private void turnOn() {
    if (call.client().isExecuting()) {
      LOG.info(
          "AOF was enabled during a transaction. An AOF background was scheduled to start when"
              + " possible.");
    } else if (storage.snapshots().isRunning()) {
      LOG.info(
          "AOF was enabled but there is already another background operation. An AOF background was"
              + " scheduled to start when possible.");
    }
    if (lifeCycle.isForRestart() && lifeCycle.state() != LogState.STARTING) {
      storage.persistence().takeBase();
    } else {
      requests.add(BaseRequests.Cause.APPENDONLY);
    }
  }
}
