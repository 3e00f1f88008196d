package dev.millrace.engine.persistence.files;

import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.PrivateFiles;
import dev.millrace.aof.format.Manifest;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOF that {@code CONFIG SET appendonly yes} finds in its directory. It may be the only copy of
 * the data, so it waits under a fixed name until the new AOF has a base.
 *
 * <p>A directory that is a symbolic link or a mount point stays in place, so that the new AOF is on
 * the same volume. Its files move into a subdirectory instead, by way of ‹name›.moving. After a
 * crash, what is in that one is moved back.
 *
 * <p>Threads: any that may do I/O.
 */
public final class PreviousLog {
  private static final Logger LOG = LoggerFactory.getLogger(PreviousLog.class);

  private final Environment environment;
  private final Path directory;
  private final boolean isFixed;

  /** Earlier AOFs are named by a suffix to this path. */
  private final Path stem;

  private final Path previous;
  private final Path moving;
  private final String logName;

  public PreviousLog(Environment environment, Path directory, String logName) {
    this.environment = environment;
    this.directory = directory;
    this.logName = logName;
    isFixed =
        Files.isDirectory(directory)
            && (Files.isSymbolicLink(directory) || isMountPoint(directory));
    stem = isFixed ? directory.resolve(String.valueOf(directory.getFileName())) : directory;
    previous = stem.resolveSibling(stem.getFileName() + ".previous");
    moving = stem.resolveSibling(stem.getFileName() + ".moving");
  }

  /** Goes by the kernel's list, because a bind mount may have the device of its parent. */
  private static boolean isMountPoint(Path directory) {
    try {
      String path = directory.toRealPath().toString();
      // Other mounts may have names that are not UTF-8, on which readAllLines would fail.
      return new String(Files.readAllBytes(Path.of("/proc/self/mountinfo")), StandardCharsets.UTF_8)
          .lines()
          .anyMatch(line -> line.split(" ", -1)[4].translateEscapes().equals(path));
    } catch (IOException | UnsupportedOperationException unknown) {
      return false;
    }
  }

  /** Makes way for a new AOF. */
  public void setAside() throws IOException {
    if (waiting() != null) {
      deleteUnfinished();
    } else if (isOccupied()) {
      moveOut(previous);
      LOG.info("Keeping the previous AOF in {} until the new one has a base", previous);
    }
  }

  /** At a start, renames the AOF that is {@link #waiting} or in place. Returns its new path. */
  public Path renameUnloaded() throws IOException {
    Path renamed;
    if (waiting() != null) {
      deleteUnfinished();
      renamed = Files.move(previous, renamedPath(OldLogs.OLD_SUFFIX));
    } else {
      renamed = renamedPath(OldLogs.OLD_SUFFIX);
      moveOut(renamed);
    }
    FileSegmentStore.syncDirectory(renamed.resolveSibling(""));
    return renamed;
  }

  /** Renames the AOF that a stock server has written in the directory. */
  public void renameStock() throws IOException {
    Path renamed = renamedPath(OldLogs.REDIS_SUFFIX);
    moveOut(renamed);
    LOG.warn(
        "{} contained a redis-server AOF, which was renamed to {} and can be deleted",
        directory,
        renamed);
  }

  /** Renames it for good, if the new AOF has a base. */
  public void retire() throws IOException {
    if (Files.exists(previous) && hasBase()) {
      OldLogs.rename(environment, previous, stem, logName);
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

  /** Returns where it is if the new AOF has no base; otherwise null. */
  public @Nullable Path waiting() throws IOException {
    moveBack();
    retire();
    return Files.exists(previous) ? previous : null;
  }

  /** Takes it back if it is {@link #waiting}. */
  public void restore() throws IOException {
    if (waiting() == null) {
      return;
    }
    deleteUnfinished();
    moveIn(previous);
    LOG.warn(
        "The server ended before the first rewrite after CONFIG SET appendonly yes had finished."
            + " The previous AOF is back in {}",
        directory);
  }

  /** Removes the new AOF, which has no base. */
  private void deleteUnfinished() throws IOException {
    Path marker = directory.resolve(LogFiles.REPLICAS_ONLY);
    if (Files.exists(marker)) {
      for (Path entry : entries(directory)) {
        if (!entry.equals(marker)) {
          OldLogs.delete(entry);
        }
      }
      OldLogs.delete(isFixed ? marker : directory);
    } else if (!isFixed) {
      OldLogs.renameExisting(environment, directory, logName);
    } else if (isOccupied()) {
      moveOut(renamedPath(OldLogs.OLD_SUFFIX));
    }
  }

  /** A new name for the AOF in the directory, on the directory's volume. */
  public Path renamedPath(String suffix) {
    return OldLogs.renamedPath(environment, stem, suffix);
  }

  /** The directory that holds the AOFs that were renamed. */
  public Path shelf() {
    return stem.resolveSibling("");
  }

  /** Makes {@code source}, which is on the {@link #shelf}, the AOF. There must be none. */
  public void moveIn(Path source) throws IOException {
    if (!isFixed) {
      Files.deleteIfExists(directory);
    }
    Files.move(source, isFixed ? moving : directory);
    moveBack();
  }

  /** Whether the directory has anything but earlier AOFs. */
  public boolean hasFiles() throws IOException {
    return Files.exists(directory) && !entries(directory).isEmpty();
  }

  private boolean isOccupied() throws IOException {
    return isFixed ? !entries(directory).isEmpty() : Files.exists(directory);
  }

  /** Renames the AOF to a path on the {@link #shelf}. */
  public void moveOut(Path target) throws IOException {
    if (isFixed) {
      Files.createDirectory(moving, PrivateFiles.DIRECTORY_MODE);
      moveEntries(directory, moving);
      Files.move(moving, target);
      FileSegmentStore.syncDirectory(directory);
    } else {
      Files.move(directory, target);
    }
  }

  private void moveBack() throws IOException {
    if (isFixed && Files.exists(moving)) {
      moveEntries(moving, directory);
      Files.delete(moving);
      FileSegmentStore.syncDirectory(directory);
    }
  }

  private void moveEntries(Path from, Path to) throws IOException {
    for (Path entry : entries(from)) {
      Files.move(entry, to.resolve(String.valueOf(entry.getFileName())));
    }
    FileSegmentStore.syncDirectory(to);
  }

  /** What is in a directory, apart from earlier AOFs and the file system's own. */
  private List<Path> entries(Path in) throws IOException {
    String others =
        Pattern.quote(stem.getFileName() + ".")
            + "(previous|moving)|.*\\.(old|redis)--?\\d+(\\.import)?|lost\\+found";
    try (Stream<Path> files = Files.list(in)) {
      return files.filter(file -> !String.valueOf(file.getFileName()).matches(others)).toList();
    }
  }
}
