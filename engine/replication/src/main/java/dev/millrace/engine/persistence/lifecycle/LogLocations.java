package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.LogForReplicas;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.files.DiskUse;
import dev.millrace.engine.persistence.files.LogDirectories;
import dev.millrace.engine.persistence.files.OldLogs;
import dev.millrace.engine.persistence.files.PreviousLog;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses where to put an AOF that is created at runtime. A persistent AOF goes in the configured
 * directory, where a restart finds it. An AOF that only serves replicas goes in a sibling
 * directory, or in memory if {@link DiskUse} says so or no file can be written.
 *
 * <p>Threads: any thread that may do I/O, one at a time. {@link #at} runs on the executor.
 */
public final class LogLocations {
  private static final Logger LOG = LoggerFactory.getLogger(LogLocations.class);

  private final Environment environment;
  private final Config config;
  private final LogDirectories directories;
  private final Supplier<ReplicationHistory> history;

  // The directory of the AOF that only serves replicas, if any. Volatile, because one thread
  // creates that AOF and another replaces it.
  private volatile @Nullable Path replicaLogDirectory;
  private volatile @Nullable PreviousLog previous;

  /**
   * The starting point of a new AOF.
   *
   * @param directory the configured AOF directory, even if the new AOF is for replicas only
   */
  record StartPoint(Path directory, LogOptions options, long offset, ReplicationHistory history) {}

  /**
   * Uses the configured directory.
   *
   * @param history supplies the current replication IDs
   */
  public LogLocations(
      Environment environment,
      Config config,
      LogDirectories directories,
      Supplier<ReplicationHistory> history) {
    this.environment = environment;
    this.config = config;
    this.directories = directories;
    this.history = history;
  }

  /** Captures the starting point for a new AOF. Executor thread. */
  StartPoint at(long offset, LogOptions options) {
    return new StartPoint(config.persistence.logDirectory(), options, offset, history.get());
  }

  /**
   * Creates a persistent AOF in the configured directory. If that directory already exists, it
   * becomes the {@link PreviousLog}.
   */
  SegmentedLog forRestart(StartPoint from) throws IOException {
    directories.lock(from.directory, Duration.ZERO);
    PreviousLog found = new PreviousLog(environment, from.directory, from.options.name());
    found.setAside();
    previous = found;
    return createIn(from.directory, from);
  }

  /** Called on the executor while the persistent AOF has a base. */
  void retirePrevious(FileJobs jobs) {
    PreviousLog found = previous;
    if (found != null) {
      previous = null;
      jobs.start("log-start", () -> retire(found));
    }
  }

  private static void retire(PreviousLog found) {
    try {
      found.retire();
    } catch (IOException e) {
      LOG.warn("Cannot rename the previous AOF: {}", FileErrors.of(e));
    }
  }

  /** See {@link DiskUse#isMemoryOnly}. */
  boolean isMemoryOnly() {
    return DiskUse.isMemoryOnly(config.persistence);
  }

  /**
   * Creates a replica-only AOF.
   *
   * @param onDisk false to use memory, because the previous AOF's disk failed
   */
  SegmentedLog forReplicas(StartPoint from, boolean onDisk) throws IOException {
    Path data = from.directory.resolveSibling("");
    if (onDisk && Files.isWritable(data)) {
      Path directory = directories.lockForReplicas(from.directory);
      try {
        OldLogs.delete(directory);
        SegmentedLog opened = createIn(directory, from);
        replicaLogDirectory = directory;
        return opened;
      } catch (IOException e) {
        LOG.warn("{}", FileErrors.of(e));
        directories.unlock(directory);
      }
    }
    LOG.warn("cannot create files in {}: the replication stream is kept in memory only", data);
    return inMemory(from);
  }

  /** Creates a replica-only AOF that has no files on disk. */
  SegmentedLog inMemory(StartPoint from) throws IOException {
    return LogForReplicas.startInMemory(
        from.options, new UnitScanner(), environment::currentTimeMillis, from.offset, from.history);
  }

  private SegmentedLog createIn(Path directory, StartPoint from) throws IOException {
    SegmentedLog opened =
        LogForReplicas.startIn(
            from.options,
            directory,
            new UnitScanner(),
            environment::currentTimeMillis,
            from.offset,
            from.history);
    LOG.info("starting the AOF in {} at offset {}", directory, from.offset);
    return opened;
  }

  /**
   * Deletes the AOF that only served replicas, if there is one. Call after it has been replaced and
   * closed.
   */
  void deleteReplicaLog() throws IOException {
    Path directory = replicaLogDirectory;
    if (directory != null) {
      replicaLogDirectory = null;
      OldLogs.delete(directory);
      directories.unlock(directory);
    }
  }
}
