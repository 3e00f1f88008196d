package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;

/**
 * Tells the directory that a backup writes to from its copies. The mark is a file that holds its
 * own inode number and creation time. A copy changes those; a rename, another mount point or a hard
 * link does not.
 */
public final class BackupMark {
  /** The file's name, next to the backup's AOF directory. */
  public static final String FILE = "backup-location";

  private BackupMark() {}

  /** Marks a directory, unless it is marked. */
  public static void set(Path directory) throws IOException {
    if (isIn(directory)) {
      return;
    }
    Path file = directory.resolve(FILE);
    Files.deleteIfExists(file);
    FileTime created = attributes(Files.createFile(file)).creationTime();
    WholeFile.prepare(file, identity(file).getBytes(StandardCharsets.ISO_8859_1));
    // Without creation times, a file system reports this time in their place.
    Files.setLastModifiedTime(file, created);
  }

  /** Whether a backup has marked this very directory. */
  public static boolean isIn(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    return Files.isRegularFile(file)
        && new String(WholeFile.readIfExists(file), StandardCharsets.ISO_8859_1)
            .equals(identity(file));
  }

  private static String identity(Path file) throws IOException {
    BasicFileAttributes attributes = attributes(file);
    // The number of a device can change at a reboot.
    String inode = String.valueOf(attributes.fileKey()).replaceFirst("dev=\\w+,", "");
    return inode + " " + attributes.creationTime().toMillis() + "\n";
  }

  private static BasicFileAttributes attributes(Path file) throws IOException {
    return Files.getFileAttributeView(file, BasicFileAttributeView.class).readAttributes();
  }
}
