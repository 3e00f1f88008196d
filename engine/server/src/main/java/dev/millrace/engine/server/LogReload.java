package dev.millrace.engine.server;

import dev.millrace.aof.DurableListener;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileTrouble;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.Dispatching;
import dev.millrace.engine.persistence.DiskLogSettings;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.StreamStore;
import dev.millrace.engine.pipeline.RequestRing;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the dataset from the log again: from the one that runs, once all of it is durable, or from
 * one that BGREWRITEAOF has written with {@code appendonly no}, or a server before this one.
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
   * From the log that a restart would read.
   *
   * @param ended told on the executor thread: null, or what failed
   */
  void begin(Consumer<@Nullable String> ended) {
    StreamStore store = storage.store();
    SegmentedLog open = store.log().log();
    if (open == null || !storage.keeper().isForRestart()) {
      // Not in the midst of this command: those of the log would take its place.
      requests.submit(() -> loadAtRest(ended));
      return;
    }
    dispatching.serving().flushEffects();
    DurableListener whenDurable =
        offset -> requests.submit(() -> replay(open, store.position().offset(), ended));
    store.stream().control(StreamEvent.Kind.SYNC_REQUEST, whenDurable);
  }

  private void loadAtRest(Consumer<@Nullable String> ended) {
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
      boolean takenForThis = storage.directories().own(directory, Duration.ZERO);
      try {
        readAtRest(ended);
      } finally {
        if (takenForThis) {
          storage.directories().leave(directory);
        }
      }
    } catch (IOException e) {
      ended.accept(NOT_LOADED + FileTrouble.of(e));
    }
  }

  private void readAtRest(Consumer<@Nullable String> ended) throws IOException {
    RedisLog redisLog = RedisLog.find(config);
    if (redisLog != null) {
      dataset.take(redisLog);
      ended.accept(null);
      return;
    }
    try (SegmentedLog found = DiskLogSettings.open(storage.environment(), config)) {
      replay(found, found.writtenOffset(), ended);
    }
  }

  private void replay(SegmentedLog from, long to, Consumer<@Nullable String> ended) {
    try {
      dataset.take(from, to);
      ended.accept(null);
    } catch (IOException e) {
      ended.accept(NOT_LOADED + FileTrouble.of(e));
    }
  }
}
