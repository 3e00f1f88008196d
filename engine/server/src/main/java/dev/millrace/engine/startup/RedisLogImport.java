package dev.millrace.engine.startup;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.persistence.Bases;
import dev.millrace.engine.persistence.DatasetPosition;
import dev.millrace.engine.persistence.DiskLogSettings;
import dev.millrace.engine.persistence.LogKeeper;
import dev.millrace.engine.persistence.OldLogs;
import dev.millrace.engine.persistence.Snapshots;
import dev.millrace.engine.persistence.Storage;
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
 * Takes over the log of a redis-server: our own begins with a base of its dataset, and it is put
 * aside, whole and unchanged. No command that writes is served before.
 *
 * <pre>
 * 1. the dataset is loaded from it
 * 2. and written as a log of one base, forced, in a
 *    directory ‹aside›.import                          crash: that is deleted, and all begins again
 * 3. the redis-server's log is renamed to ‹aside›,
 *    force the directory                               crash: the next start does what follows
 * 4. ‹aside›.import takes its place, force the
 *    directory
 * </pre>
 *
 * <p>So whether ‹aside› exists tells which of the two logs is the one to go on with.
 *
 * <p>Owned by: executor thread, before its first round.
 */
final class RedisLogImport {
  private static final Logger LOG = LoggerFactory.getLogger(RedisLogImport.class);
  private static final String IN_THE_MAKING = ".import";
  private static final long REST_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  private final Environment environment;
  private final Config config;
  private final Clock clock;
  private final Bases bases;
  private final Snapshots snapshots;
  private final DatasetPosition position;
  private final LogKeeper keeper;

  RedisLogImport(Config config, Clock clock, Storage storage) {
    this.environment = storage.environment();
    this.config = config;
    this.clock = clock;
    this.bases = storage.bases();
    this.snapshots = storage.snapshots();
    this.position = storage.store().position();
    this.keeper = storage.keeper();
  }

  /**
   * Makes the dataset that was loaded from {@code found} our log, and goes on there.
   *
   * @param isComplete whether nothing was skipped
   * @param between done all the time in between; what it throws ends it
   */
  void run(RedisLog found, boolean isComplete, Runnable between) throws IOException {
    Path aside = OldLogs.aside(environment, found.place(), OldLogs.OF_REDIS);
    Path made = aside.resolveSibling(aside.getFileName() + IN_THE_MAKING);
    write(made, between);
    Path directory = config.persistence.logDirectory();
    if (!found.place().equals(directory) && !RedisLog.isEmpty(directory)) {
      // What a redis-server has left there that was interrupted while it took the same file over.
      OldLogs.putAside(environment, directory, config.persistence.appendfilename.value());
    }
    Files.move(found.place(), aside, StandardCopyOption.ATOMIC_MOVE);
    force(aside);
    takePlace(made, directory);
    LOG.warn(
        "imported the redis-server AOF. It was renamed to {}, unchanged, and {}",
        aside,
        isComplete ? "can be deleted" : "holds data that was skipped: keep it");
    SegmentedLog log = DiskLogSettings.open(environment, config);
    position.history(log.history());
    keeper.goOn(log);
  }

  private void write(Path made, Runnable between) throws IOException {
    bases.takeApart(
        () -> DiskLogSettings.open(environment, config, made), position.history(), clock.refresh());
    while (bases.isUnderWay()) {
      if (!snapshots.run(clock.getAsLong())) {
        environment.parkNanos(REST_NANOS);
      }
      between.run();
    }
    // One that was given up is none that failed.
    if (bases.lastFailed() || !Files.exists(made.resolve(new BaseName(0).fileName()))) {
      throw new IOException(
          "cannot convert the redis-server AOF to a Millrace AOF, see the preceding"
              + " errors; the original is unchanged");
    }
  }

  private static void takePlace(Path made, Path directory) throws IOException {
    // It may be there, and empty.
    Files.deleteIfExists(directory);
    Files.move(made, directory, StandardCopyOption.ATOMIC_MOVE);
    force(directory);
  }

  private static void force(Path renamed) throws IOException {
    FileSegmentStore.syncDirectory(renamed.resolveSibling(""));
  }

  /** Finishes what a crash has interrupted, or removes what is left of it. */
  static void finishInterrupted(Config config) throws IOException {
    Path directory = config.persistence.logDirectory();
    for (Path made : inTheMaking(config.persistence.directory())) {
      String name = String.valueOf(made.getFileName());
      Path aside = made.resolveSibling(name.substring(0, name.length() - IN_THE_MAKING.length()));
      if (Files.exists(aside) && RedisLog.isEmpty(directory)) {
        takePlace(made, directory);
        LOG.warn(
            "the redis-server AOF was imported before a crash. It was renamed to {},"
                + " unchanged, and can be deleted unless INFO persistence lists skipped data",
            aside);
      } else {
        OldLogs.delete(made);
        LOG.info("removed {}, which was incomplete", made);
      }
    }
  }

  private static List<Path> inTheMaking(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file ->
              String.valueOf(file.getFileName())
                  .matches(".*" + OldLogs.OF_REDIS + "\\d+\\" + IN_THE_MAKING))
          .toList();
    }
  }
}
