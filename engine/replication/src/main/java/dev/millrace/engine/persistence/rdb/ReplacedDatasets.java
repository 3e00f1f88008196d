package dev.millrace.engine.persistence.rdb;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.files.ReplacedFiles;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves this server's dataset before a full sync discards writes that the master lacks. The file is
 * {@code replaced-<replication ID>-<offset>-<dbfilename>} in {@code dir}.
 *
 * <p>{@link ReplacedFiles} decides how long it is kept.
 *
 * <p>Owned by: executor thread; files are written and deleted by the snapshot thread.
 */
public final class ReplacedDatasets {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedDatasets.class);

  private final Config config;
  private final Snapshots snapshots;
  private final DatasetPosition position;
  private final RdbHeaders headers;

  public ReplacedDatasets(
      Config config, Snapshots snapshots, DatasetPosition position, RdbHeaders headers) {
    this.config = config;
    this.snapshots = snapshots;
    this.position = position;
    this.headers = headers;
  }

  /**
   * Starts saving the dataset. Returns false if another snapshot is still running.
   *
   * @param ended called on the executor with an error message, or with null once the file is on
   *     disk
   */
  public boolean trySave(Consumer<@Nullable String> ended) {
    if (snapshots.isRunning()) {
      return false;
    }
    Path rdb = config.persistence.rdbFile();
    String suffix = "-" + rdb.getFileName();
    long offset = position.offset();
    String id = position.history().psyncId(offset).toString();
    Path file = rdb.resolveSibling(ReplacedFiles.PREFIX + id + "-" + offset + suffix);
    // Use the same temporary name as SAVE, so that startup deletes the file after a crash.
    Path temporary = rdb.resolveSibling("temp-" + ProcessHandle.current().pid() + suffix);
    long filesMax = config.replication.replKeepReplacedDatasets.value();
    snapshots.start(
        SnapshotStore.FILES,
        temporary,
        headers.ofFile(offset),
        () -> {
          WholeFile.replace(file, temporary);
          new ReplacedFiles(() -> rdb).keep(file, filesMax);
        },
        outcome -> ended.accept(report(outcome, file)));
    return true;
  }

  private static @Nullable String report(SnapshotOutcome outcome, Path file) {
    if (outcome.result() != SnapshotOutcome.Result.DONE) {
      Throwable failure = outcome.failure();
      return failure == null ? "the snapshot was cancelled" : FileErrors.of(failure);
    }
    LOG.warn(
        "The master is not known to have all of this server's writes, so the {} keys that its full sync"
            + " replaces were saved to {}. Delete that file if you do not need them.",
        outcome.keys(),
        file);
    return null;
  }
}
