package dev.millrace.engine.persistence.files;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.recovery.RedisLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disposes of an AOF that is being replaced. A persistent AOF is kept under another name. An AOF
 * that only served replicas is deleted.
 *
 * <p>Threads: any that may do I/O.
 */
public final class OldLogs {
  private static final Logger LOG = LoggerFactory.getLogger(OldLogs.class);

  /** Added to the directory name when an AOF written by redis-server is renamed. */
  public static final String REDIS_SUFFIX = ".redis-";

  /** Added to the directory name when a Millrace AOF or a leftover directory is renamed. */
  public static final String OLD_SUFFIX = ".old-";

  private OldLogs() {}

  /** Renames an existing AOF directory to preserve its contents. */
  public static void renameExisting(Environment environment, Path directory, String logName)
      throws IOException {
    if (Files.exists(directory)) {
      rename(environment, directory, directory, logName);
    }
  }

  /** Renames the AOF in {@code from}, which was once in {@code directory}. */
  static void rename(Environment environment, Path from, Path directory, String logName)
      throws IOException {
    boolean redis = RedisLog.isIn(from, logName);
    Path renamed = renamedPath(environment, directory, redis ? REDIS_SUFFIX : OLD_SUFFIX);
    Files.move(from, renamed);
    LOG.warn(
        "{} contained {} AOF, which was renamed to {} and can be deleted",
        directory,
        redis ? "a redis-server" : "an older",
        renamed);
  }

  /** The path to which an old AOF is renamed. */
  public static Path renamedPath(Environment environment, Path log, String kind) {
    return log.resolveSibling(log.getFileName() + kind + environment.nanoTime());
  }

  /** Deletes a replica-only AOF. */
  public static void delete(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    List<Path> all;
    try (Stream<Path> walk = Files.walk(directory)) {
      all = walk.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path each : all) {
      Files.delete(each);
    }
  }
}
