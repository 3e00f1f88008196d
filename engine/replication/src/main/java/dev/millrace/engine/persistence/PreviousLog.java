package dev.millrace.engine.persistence;

import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.format.Manifest;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOF that {@code CONFIG SET appendonly yes} finds in its directory. It may be the only copy of
 * the data, so it waits under a fixed name until the new AOF has a base.
 *
 * <p>Threads: any that may do I/O.
 */
public final class PreviousLog {
  private static final Logger LOG = LoggerFactory.getLogger(PreviousLog.class);

  private final Environment environment;
  private final Path directory;
  private final Path previous;
  private final String logName;

  public PreviousLog(Environment environment, Path directory, String logName) {
    this.environment = environment;
    this.directory = directory;
    this.logName = logName;
    previous = directory.resolveSibling(directory.getFileName() + ".previous");
  }

  /** Makes way for a new AOF. */
  void setAside() throws IOException {
    retire();
    if (Files.exists(previous)) {
      deleteUnfinished();
    } else if (Files.exists(directory)) {
      Files.move(directory, previous);
      LOG.info("Keeping the previous AOF in {} until the new one has a base", previous);
    }
  }

  /** Renames it for good, if the new AOF has a base. */
  void retire() throws IOException {
    if (Files.exists(previous) && hasBase()) {
      OldLogs.rename(environment, previous, directory, logName);
    }
  }

  /** The base of a full sync is complete before the manifest lists it. */
  private boolean hasBase() throws IOException {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .anyMatch(name ->
              name.equals(Manifest.fileName(logName)) || name.startsWith(LogFiles.RESTART_PREFIX));
    }
  }

  /** At a start, returns where it is if the new AOF has no base; otherwise null. */
  public @Nullable Path waiting() throws IOException {
    retire();
    return Files.exists(previous) ? previous : null;
  }

  /** Takes it back if it is {@link #waiting}. */
  public void restore() throws IOException {
    if (waiting() == null) {
      return;
    }
    deleteUnfinished();
    Files.move(previous, directory);
    LOG.warn(
        "The server ended before the first rewrite after CONFIG SET appendonly yes had finished."
            + " The previous AOF is back in {}",
        directory);
  }

  /** Removes the new AOF, which has no base. */
  public void deleteUnfinished() throws IOException {
    if (Files.exists(directory.resolve(LogFiles.REPLICAS_ONLY))) {
      OldLogs.delete(directory);
    } else {
      OldLogs.renameExisting(environment, directory, logName);
    }
  }
}
