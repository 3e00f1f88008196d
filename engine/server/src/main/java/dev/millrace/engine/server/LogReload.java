package dev.millrace.engine.server;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.DurableListener;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dispatching;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reloads the dataset from the AOF, for DEBUG LOADAOF. An active AOF is fully fsynced first. An
 * inactive AOF can be loaded too: one left by an earlier server, or written by BGREWRITEAOF with
 * {@code appendonly no}.
 *
 * <p>Owned by: executor thread.
 */
final class LogReload {
  private static final String NOT_LOADED =
      "Error trying to load the AOF files, check server logs: ";

  private final Config config;
  private final RequestRing requests;
  private final Dispatching dispatching;
  private final Storage storage;
  private final DatasetReload dataset;

  LogReload(Core core, Storage storage, DatasetReload dataset) {
    this.config = core.config();
    this.requests = core.requests();
    this.dispatching = core.dataset().dispatching;
    this.storage = storage;
    this.dataset = dataset;
  }

  /**
   * Reloads the dataset from the same AOF that a restart would load.
   *
   * @param ended called on the executor thread with an error message, or with null on success
   */
  void begin(Consumer<@Nullable String> ended) {
    StreamStore store = storage.store();
    SegmentedLog open = store.aof().current();
    if (open == null || !storage.lifeCycle().isForRestart()) {
      // Load the AOF only after the DEBUG LOADAOF handler has returned. Replaying commands now
      // would overwrite the state of that call.
      requests.submit(() -> loadInactive(ended));
      return;
    }
    dispatching.serving().flushEffects();
    DurableListener whenDurable =
        offset -> requests.submit(() -> replay(open, store.position().offset(), ended));
    store.stream().control(new JournalControl.Fsync(whenDurable));
  }

  private void loadInactive(Consumer<@Nullable String> ended) {
    Path directory = config.persistence.logDirectory();
    if (!Files.exists(directory)) {
      ended.accept("there is no AOF: appendonly is no");
      return;
    }
    if (storage.isWritingBase()) {
      ended.accept("an AOF base is being written");
      return;
    }
    try {
      boolean lockAcquired = storage.directories().lock(directory, Duration.ZERO);
      try {
        readInactive(ended);
      } finally {
        if (lockAcquired) {
          storage.directories().unlock(directory);
        }
      }
    } catch (IOException e) {
      ended.accept(NOT_LOADED + FileErrors.of(e));
    }
  }

  private void readInactive(Consumer<@Nullable String> ended) throws IOException {
    RedisLog redisLog = RedisLog.find(config);
    if (redisLog != null) {
      dataset.replaceWith(redisLog);
      ended.accept(null);
      return;
    }
    try (SegmentedLog found = AofSettings.open(storage.environment(), config)) {
      replay(found, found.writtenOffset(), ended);
    }
  }

  private void replay(SegmentedLog from, long to, Consumer<@Nullable String> ended) {
    try {
      dataset.replaceWith(from, to);
      ended.accept(null);
    } catch (IOException e) {
      ended.accept(NOT_LOADED + FileErrors.of(e));
    }
  }
}
