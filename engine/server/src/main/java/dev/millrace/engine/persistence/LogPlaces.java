package dev.millrace.engine.persistence;

import dev.millrace.aof.LogForReplicas;
import dev.millrace.aof.LogOptions;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileTrouble;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.recovery.UnitScanner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a log begins while the server runs: in the log's directory when it is for restarts; when it
 * is for replicas only, in a directory beside that, or in memory where no file can be written.
 *
 * <p>Threads: any that may do I/O, one at a time; {@link #at} by the executor.
 */
final class LogPlaces {
  private static final Logger LOG = LoggerFactory.getLogger(LogPlaces.class);

  private final Environment environment;
  private final Config config;
  private final LogDirectories directories;
  private final Supplier<ReplicationHistory> history;

  // Written by the thread that begins a log, read by the one that begins the next.
  private volatile @Nullable Path ofReplicas;

  /**
   * Where a log's stream begins.
   *
   * @param directory of the log that a start reads, whether it is to be that one or not
   */
  record Beginning(Path directory, LogOptions options, long offset, ReplicationHistory history) {}

  /**
   * Places under the directory that is set.
   *
   * @param history the IDs that the stream goes under
   */
  LogPlaces(
      Environment environment,
      Config config,
      LogDirectories directories,
      Supplier<ReplicationHistory> history) {
    this.environment = environment;
    this.config = config;
    this.directories = directories;
    this.history = history;
  }

  /** Where a log would begin now. Executor thread. */
  Beginning at(long offset, LogOptions options) {
    return new Beginning(config.persistence.logDirectory(), options, offset, history.get());
  }

  /** Begins the log that a start goes on from. What the directory held is put aside. */
  SegmentedLog forRestart(Beginning from) throws IOException {
    directories.own(from.directory, Duration.ZERO);
    OldLogs.putAside(environment, from.directory, from.options.name());
    return in(from.directory, from);
  }

  /**
   * Begins a log that no start reads.
   *
   * @param onDisk false when the disk was no good for the one before
   */
  SegmentedLog forReplicas(Beginning from, boolean onDisk) throws IOException {
    Path data = from.directory.resolveSibling("");
    if (onDisk && Files.isWritable(data)) {
      Path directory = directories.ownForReplicas(from.directory);
      try {
        OldLogs.delete(directory);
        SegmentedLog opened = in(directory, from);
        ofReplicas = directory;
        return opened;
      } catch (IOException e) {
        LOG.warn("{}", FileTrouble.of(e));
        directories.leave(directory);
      }
    }
    LOG.warn("cannot create files in {}: the replication stream is kept in memory only", data);
    return LogForReplicas.startInMemory(
        from.options, new UnitScanner(), environment::currentTimeMillis, from.offset, from.history);
  }

  private SegmentedLog in(Path directory, Beginning from) throws IOException {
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

  /** Deletes the log for replicas that another has replaced; it is closed. */
  void leaveReplicas() throws IOException {
    Path left = ofReplicas;
    if (left != null) {
      ofReplicas = null;
      OldLogs.delete(left);
      directories.leave(left);
    }
  }
}
