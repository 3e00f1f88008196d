package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Keeps an AOF and its copies, which hold deleted values, from the other users of the machine. The
 * owner and the group get what the umask gives them.
 */
public final class PrivateFiles {
  public static final FileAttribute<?> DIRECTORY_MODE = mode("rwxrwx---");
  static final FileAttribute<?> FILE_MODE = mode("rw-rw----");

  private PrivateFiles() {}

  private static FileAttribute<?> mode(String text) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
  }

  /**
   * Creates a directory unless it exists, and returns it. Missing parents follow the umask alone,
   * because jobs copy the RDB file from one of them.
   */
  public static Path createDirectory(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null && !Files.isDirectory(parent)) {
      Files.createDirectories(parent);
    }
    return Files.createDirectories(directory, DIRECTORY_MODE);
  }
}
