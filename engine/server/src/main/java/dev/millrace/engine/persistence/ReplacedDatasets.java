package dev.millrace.engine.persistence;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves this server's dataset before a full sync from an unrelated master replaces it. The file is
 * {@code replaced-<replication ID>-<offset>-<dbfilename>} in {@code dir}.
 *
 * <p>At most {@code repl-keep-replaced-datasets} files are kept (law L7). The oldest file is
 * deleted once a new file is on disk. If the limit is above 1, the largest file is never deleted.
 * This rule matters when a master keeps restarting empty: the resulting small files must not
 * displace the file with the real data.
 *
 * <p>Owned by: executor thread; files are written and deleted by the snapshot thread.
 */
public final class ReplacedDatasets {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedDatasets.class);
  private static final String PREFIX = "replaced-";

  private record SavedFile(Path file, FileTime written, long bytes) {}

  private final Config config;
  private final Snapshots snapshots;
  private final DatasetPosition position;
  private final RdbHeaders headers;

  ReplacedDatasets(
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
    Path file = rdb.resolveSibling(PREFIX + id + "-" + offset + suffix);
    // Use the same temporary name as SAVE, so that startup deletes the file after a crash.
    Path temporary = rdb.resolveSibling("temp-" + ProcessHandle.current().pid() + suffix);
    long filesMax = config.replication.replKeepReplacedDatasets.value();
    snapshots.start(
        SnapshotStore.FILES,
        temporary,
        headers.ofFile(offset),
        () -> {
          WholeFile.replace(file, temporary);
          deleteOldest(file, suffix, filesMax);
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
        "The master is not known to continue this server's replication history, so the {} keys that its full sync"
            + " replaces were saved to {}. Delete that file if you do not need them.",
        outcome.keys(),
        file);
    return null;
  }

  private static void deleteOldest(Path newest, String suffix, long filesMax) throws IOException {
    Pattern name = Pattern.compile(PREFIX + "[0-9a-f]{40}-\\d+" + Pattern.quote(suffix));
    List<SavedFile> older = new ArrayList<>();
    try (Stream<Path> files = Files.list(WholeFile.directoryOf(newest))) {
      for (Path file : files.toList()) {
        String fileName = String.valueOf(file.getFileName());
        if (name.matcher(fileName).matches() && !newest.endsWith(fileName)) {
          older.add(new SavedFile(file, Files.getLastModifiedTime(file), Files.size(file)));
        }
      }
    }
    older.sort(Comparator.comparing(SavedFile::written));
    if (filesMax > 1 && !older.isEmpty()) {
      SavedFile largest = Collections.max(older, Comparator.comparingLong(SavedFile::bytes));
      older.remove(largest);
      older.addLast(largest);
    }
    while (!older.isEmpty() && older.size() >= filesMax) {
      Path oldest = older.removeFirst().file();
      Files.deleteIfExists(oldest);
      LOG.warn("Deleted {}: repl-keep-replaced-datasets is {}", oldest, filesMax);
    }
  }
}
