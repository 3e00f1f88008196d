package dev.millrace.tools.store;

import dev.millrace.aof.files.FileErrors;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Helpers for the local directories of backups and restores. Safe to call from a shutdown hook. */
public final class LocalFiles {
  private LocalFiles() {}

  /** Deletes a directory and all that is in it. */
  public static void delete(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (UncheckedIOException e) {
      throw new IOException(directory + " cannot be deleted: " + e.getMessage(), e);
    }
  }

  /**
   * Adds the directory's path to a disk-full error, because Java's message has no path, or begins
   * with the source of a copy.
   */
  public static IOException withPath(Path directory, IOException failure) {
    String reason = FileErrors.cause(failure);
    if (!FileErrors.isLackOfSpace(reason)) {
      return failure;
    }
    IOException named = new FileSystemException(directory.toString(), null, reason);
    named.initCause(failure);
    return named;
  }
}
