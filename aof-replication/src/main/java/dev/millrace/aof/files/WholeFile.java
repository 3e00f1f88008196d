package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Replaces small files atomically.
 *
 * <ol>
 *   <li>Write the content to a temporary file in the same directory; a crash leaves both.
 *   <li>Fsync it, or the rename could expose an empty file.
 *   <li>Rename it over the old file; a crash leaves one of the two, intact.
 *   <li>Fsync the directory, so that the rename survives a power cut.
 * </ol>
 */
public final class WholeFile {
  private WholeFile() {}

  /** Reads a small file, which counts as empty if it is missing. */
  public static byte[] readIfExists(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
  }

  /** Returns the file's absolute parent directory. */
  public static Path directoryOf(Path file) {
    Path parent = file.toAbsolutePath().getParent();
    return parent == null ? file.getFileSystem().getPath("/") : parent;
  }

  /**
   * Atomically replaces a file's content.
   *
   * @param temporary the temporary file, in the same directory
   */
  public static void write(Path file, Path temporary, byte[] content) throws IOException {
    prepare(temporary, content);
    replace(file, temporary);
  }

  /** Writes and fsyncs the temporary file for {@link #replace}. */
  public static void prepare(Path temporary, byte[] content) throws IOException {
    try (FileChannel out =
        FileChannel.open(
            temporary,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      ByteBuffer left = ByteBuffer.wrap(content);
      while (left.hasRemaining()) {
        out.write(left);
      }
      out.force(true);
    }
  }

  /** Renames an already fsynced file over {@code file} and fsyncs the directory. */
  public static void replace(Path file, Path temporary) throws IOException {
    Files.move(
        temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    FileSegmentStore.syncDirectory(directoryOf(file));
  }
}
