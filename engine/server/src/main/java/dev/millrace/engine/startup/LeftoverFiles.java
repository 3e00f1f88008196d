package dev.millrace.engine.startup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.TemporaryFile;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.engine.config.Config;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the temporary files that a killed server left outside its AOF directory.
 *
 * <p>Other servers may share the data directory. A file is therefore deleted only if it matches a
 * Millrace name pattern and no process has locked it (see {@link TemporaryFile}). redis-server's
 * {@code temp-<pid>.rdb} does not match. Temporary files with a fixed name are ignored, because
 * their next use replaces them.
 *
 * <p>Runs on: the thread that starts the server.
 */
final class LeftoverFiles {
  private static final Logger LOG = LoggerFactory.getLogger(LeftoverFiles.class);

  private static final Pattern DIGEST = Pattern.compile("temp-digest--?\\d+\\.rdb");

  /**
   * The name pattern of scratch files. They are unlinked before their first write, so a leftover is
   * always empty.
   */
  private static final Pattern SCRATCH = Pattern.compile("temp-\\d{12,20}");

  @FunctionalInterface
  private interface Kind {
    boolean includes(String name, Path file) throws IOException;
  }

  private LeftoverFiles() {}

  /** Deletes the leftover files. A failure is logged and does not prevent startup. */
  static void delete(Config config) {
    Path rdb = config.persistence.rdbFile();
    Pattern save = Pattern.compile("temp-\\d{1,9}-" + Pattern.quote(nameOf(rdb)));
    delete(
        config.persistence.directory(),
        (name, file) ->
            save.matcher(name).matches()
                || DIGEST.matcher(name).matches()
                || (SCRATCH.matcher(name).matches() && Files.size(file) == 0));
    FileSystem files = rdb.getFileSystem();
    deleteRewritesOf(files, Objects.toString(config.file(), ""));
    deleteRewritesOf(files, config.server.aclfile.value());
  }

  private static void deleteRewritesOf(FileSystem files, String path) {
    if (!path.isEmpty()) {
      Path target = files.getPath(path);
      Pattern rewrite = Pattern.compile(Pattern.quote(nameOf(target)) + "\\.\\d{12,20}\\.tmp");
      delete(WholeFile.directoryOf(target), (name, _) -> rewrite.matcher(name).matches());
    }
  }

  private static void delete(Path directory, Kind kind) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        deleteIfLeftOver(file, kind);
      }
    } catch (IOException | DirectoryIteratorException e) {
      LOG.debug("Cannot look for temporary files in {}: {}", directory, e.toString());
    }
  }

  private static void deleteIfLeftOver(Path file, Kind kind) {
    try {
      if (kind.includes(nameOf(file), file)
          && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
          && TemporaryFile.deleteIfAbandoned(file)) {
        LOG.info("Removed the temporary file {}, which a killed server left behind", file);
      }
    } catch (IOException e) {
      LOG.warn("Cannot remove the temporary file {}: {}", file, FileErrors.of(e));
    }
  }

  private static String nameOf(Path file) {
    return String.valueOf(file.getFileName());
  }
}
