package dev.millrace.engine.startup;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.files.OldLogs;
import dev.millrace.engine.persistence.files.PreviousLog;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.Bases;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts a redis-server AOF into a Millrace AOF that starts with a base snapshot. Writes are not
 * served until the import is complete.
 *
 * <p>The original AOF is kept unchanged under a new name, written as ‹aside› below. The right
 * column shows what happens after a crash.
 *
 * <pre>
 * 1. load the dataset from the redis-server AOF
 * 2. write and fsync it as a single-base AOF in the
 *    directory ‹aside›.import                          crash: it is deleted and the import restarts
 * 3. rename the redis-server AOF to ‹aside›, and
 *    fsync the directory                               crash: the next start completes step 4
 * 4. rename ‹aside›.import into place, and fsync the
 *    directory
 * </pre>
 *
 * <p>A symbolic link or a mount point stays in place ({@link PreviousLog}).
 *
 * <p>After a crash, startup checks whether ‹aside› exists. If so, step 2 has finished, and the
 * converted AOF is used. If not, the import starts again.
 *
 * <p>Owned by: executor thread, before its main loop starts.
 */
final class RedisLogImport {
  private static final Logger LOG = LoggerFactory.getLogger(RedisLogImport.class);
  private static final String IMPORT_SUFFIX = ".import";
  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  private final Environment environment;
  private final Config config;
  private final Clock clock;
  private final Bases bases;
  private final Snapshots snapshots;
  private final DatasetPosition position;
  private final AofLifeCycle lifeCycle;

  RedisLogImport(Config config, Clock clock, Storage storage) {
    this.environment = storage.environment();
    this.config = config;
    this.clock = clock;
    this.bases = storage.bases();
    this.snapshots = storage.snapshots();
    this.position = storage.store().position();
    this.lifeCycle = storage.lifeCycle();
  }

  /**
   * Writes the already loaded dataset as a new Millrace AOF, and starts appending to that AOF.
   *
   * @param found the redis-server AOF that the dataset was loaded from
   * @param isComplete false if loading skipped some data
   * @param poll called repeatedly during the import; an exception aborts the import
   */
  void run(RedisLog found, boolean isComplete, Runnable poll) throws IOException {
    PreviousLog place = placeOf(environment, config);
    boolean isSingleFile = !found.location().equals(config.persistence.logDirectory());
    Path renamed =
        isSingleFile
            ? OldLogs.renamedPath(environment, found.location(), OldLogs.REDIS_SUFFIX)
            : place.renamedPath(OldLogs.REDIS_SUFFIX);
    Path converted = place.shelf().resolve(renamed.getFileName() + IMPORT_SUFFIX);
    write(converted, poll);
    if (isSingleFile) {
      if (place.hasFiles()) {
        // redis-server was interrupted while it upgraded this file to a multi-part AOF.
        Path leftovers = place.renameUnloaded();
        LOG.warn("the leftovers of an AOF upgrade were renamed to {}", leftovers);
      }
      Files.move(found.location(), renamed, StandardCopyOption.ATOMIC_MOVE);
    } else {
      place.moveOut(renamed);
    }
    FileSegmentStore.syncDirectory(renamed.resolveSibling(""));
    moveIntoPlace(converted, place);
    LOG.warn(
        "imported the redis-server AOF. It was renamed to {}, unchanged, and {}",
        renamed,
        isComplete ? "can be deleted" : "holds data that was skipped: keep it");
    SegmentedLog log = AofSettings.open(environment, config);
    position.history(log.history());
    lifeCycle.resume(log);
  }

  private void write(Path converted, Runnable poll) throws IOException {
    clock.refresh();
    bases.takeStandalone(
        () -> AofSettings.open(environment, config, converted),
        position.history(),
        clock.getAsLong());
    while (bases.isInProgress()) {
      if (!snapshots.run(clock.getAsLong())) {
        environment.parkNanos(POLL_NANOS);
      }
      poll.run();
    }
    // Also check that the snapshot file exists, because lastFailed() misses a cancelled snapshot.
    if (bases.lastFailed() || !Files.exists(converted.resolve(new BaseName(0).fileName()))) {
      throw new IOException(
          "cannot convert the redis-server AOF to a Millrace AOF, see the preceding"
              + " errors; the original is unchanged");
    }
  }

  private static PreviousLog placeOf(Environment environment, Config config) {
    return new PreviousLog(
        environment, config.persistence.logDirectory(), config.persistence.appendfilename.value());
  }

  private static void moveIntoPlace(Path converted, PreviousLog place) throws IOException {
    place.moveIn(converted);
    FileSegmentStore.syncDirectory(place.shelf());
  }

  /** Completes or cleans up an import that a crash interrupted. */
  static void finishInterrupted(Environment environment, Config config) throws IOException {
    PreviousLog place = placeOf(environment, config);
    for (Path converted : unfinishedImports(place.shelf())) {
      String name = String.valueOf(converted.getFileName());
      String renamedName = name.substring(0, name.length() - IMPORT_SUFFIX.length());
      // A single file is renamed in dir.
      Path inDir = config.persistence.directory().resolve(renamedName);
      Path renamed = Files.exists(inDir) ? inDir : converted.resolveSibling(renamedName);
      if (Files.exists(renamed) && !place.hasFiles()) {
        moveIntoPlace(converted, place);
        LOG.warn(
            "the redis-server AOF was imported before a crash. It was renamed to {},"
                + " unchanged, and can be deleted unless INFO persistence lists skipped data",
            renamed);
      } else {
        OldLogs.delete(converted);
        LOG.info("removed {}, which was incomplete", converted);
      }
    }
  }

  private static List<Path> unfinishedImports(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file ->
              String.valueOf(file.getFileName())
                  .matches(".*" + OldLogs.REDIS_SUFFIX + "\\d+\\" + IMPORT_SUFFIX))
          .toList();
    }
  }
}
