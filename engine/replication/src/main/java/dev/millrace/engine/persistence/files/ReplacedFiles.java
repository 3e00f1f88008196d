package dev.millrace.engine.persistence.files;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.retention.SpareFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files that {@code ReplacedDatasets} has saved, and the rules for deleting them.
 *
 * <p>The oldest file goes first. The newest and the largest are never deleted for space, because
 * either may be the only copy: a master that keeps restarting empty produces small files, which
 * must not displace the real data.
 *
 * <p>Threads: any but the executor.
 *
 * @param rdbFile the path of {@code dbfilename}
 */
public record ReplacedFiles(Supplier<Path> rdbFile) implements SpareFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedFiles.class);
  public static final String PREFIX = "replaced-";

  private record Saved(Path file, FileTime written, long bytes) {}

  /** Applies {@code repl-keep-replaced-datasets} after {@code newest} was saved (law L7). */
  public void keep(Path newest, long filesMax) throws IOException {
    List<Saved> older = oldestFirst();
    older.removeIf(saved -> newest.endsWith(saved.file.getFileName()));
    if (!older.isEmpty()) {
      Saved largest = Collections.max(older, Comparator.comparingLong(Saved::bytes));
      older.remove(largest);
      older.addLast(largest);
    }
    while (!older.isEmpty() && older.size() >= filesMax) {
      delete(older.removeFirst(), "repl-keep-replaced-datasets is " + filesMax);
    }
  }

  /** Frees space in {@code dir} itself, for a server without an AOF. */
  public void deleteOne() {
    deleteOne(WholeFile.directoryOf(rdbFile.get()));
  }

  @Override
  public long deleteOne(Path aofDirectory) {
    try {
      List<Saved> files = oldestFirst();
      if (files.isEmpty()) {
        return 0;
      }
      Saved largest = Collections.max(files.reversed(), Comparator.comparingLong(Saved::bytes));
      for (Saved saved : files.subList(0, files.size() - 1)) {
        if (!saved.equals(largest) && mayShareVolume(aofDirectory, saved.file)) {
          delete(saved, "the AOF or a full sync needs its disk space");
          return saved.bytes;
        }
      }
    } catch (IOException e) {
      LOG.warn("Cannot delete a saved dataset to free disk space: {}", FileErrors.of(e));
    }
    return 0;
  }

  /** A sentence to append to an error about disk space; empty if there are no files. */
  public String advice() {
    try {
      List<String> names =
          oldestFirst().stream().map(saved -> saved.file + " (" + saved.bytes + " bytes)").toList();
      return names.isEmpty()
          ? ""
          : ". Delete the saved datasets that you do not need: " + String.join(", ", names);
    } catch (IOException e) {
      return "";
    }
  }

  private static boolean mayShareVolume(Path one, Path other) throws IOException {
    return !one.getFileSystem().supportedFileAttributeViews().contains("unix")
        || Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
  }

  private static void delete(Saved saved, String reason) throws IOException {
    Files.deleteIfExists(saved.file);
    LOG.warn("Deleted {}: {}", saved.file, reason);
  }

  private List<Saved> oldestFirst() throws IOException {
    Path rdb = rdbFile.get();
    Pattern name =
        Pattern.compile(PREFIX + "[0-9a-f]{40}-\\d+" + Pattern.quote("-" + rdb.getFileName()));
    List<Saved> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(WholeFile.directoryOf(rdb))) {
      for (Path file : files.toList()) {
        if (name.matcher(String.valueOf(file.getFileName())).matches()) {
          found.add(new Saved(file, Files.getLastModifiedTime(file), Files.size(file)));
        }
      }
    } catch (NoSuchFileException e) {
      return new ArrayList<>();
    }
    found.sort(Comparator.comparing(Saved::written));
    return found;
  }
}
