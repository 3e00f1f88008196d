package dev.millrace.engine.config;

import dev.millrace.aof.files.TemporaryFile;
import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Rewrites a text file that an operator provides, such as a configuration file or {@code
 * nodes.conf}. The file is replaced by an atomic rename where possible. That fails for a single
 * file mounted into a container, or in a read-only directory. The file is then overwritten in
 * place:
 *
 * <ol>
 *   <li>The file is extended with empty lines, so a full disk leaves the old content valid.
 *   <li>One write replaces the whole content, padded with empty lines. A killed process leaves the
 *       old or the new content; only a power failure before the fsync can mix the two.
 *   <li>The padding is truncated. If a crash leaves it behind, readers ignore it.
 * </ol>
 *
 * <p>Runs on: any thread but the executor.
 */
public final class RewrittenFile {
  private RewrittenFile() {}

  /** Replaces a file's content, preserving its permissions. */
  public static void write(Path file, byte[] content) throws IOException {
    Path temp;
    try {
      temp = Files.createTempFile(WholeFile.directoryOf(file), file.getFileName() + ".", ".tmp");
    } catch (IOException replaceFailure) {
      overwriteInPlace(file, content, replaceFailure);
      return;
    }
    try (TemporaryFile _ = TemporaryFile.hold(temp)) {
      write(file, temp, content);
    }
  }

  /**
   * Replaces a file's content through the given temporary file, which must be in the same
   * directory.
   */
  public static void write(Path file, Path temp, byte[] content) throws IOException {
    boolean isPrepared = false;
    try {
      if (Files.exists(file) && Files.exists(temp)) {
        Files.setPosixFilePermissions(temp, Files.getPosixFilePermissions(file));
      }
      WholeFile.prepare(temp, content);
      isPrepared = true;
      WholeFile.replace(file, temp);
    } catch (IOException replaceFailure) {
      if (Files.isRegularFile(temp)) {
        Files.delete(temp);
      } else if (isPrepared) {
        // The rename is done but not durable, which no write to the file can change.
        throw replaceFailure;
      }
      overwriteInPlace(file, content, replaceFailure);
    }
  }

  private static void overwriteInPlace(Path file, byte[] content, IOException replaceFailure)
      throws IOException {
    try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
      int oldBytes = Math.toIntExact(out.size());
      byte[] padded = new byte[Math.max(oldBytes, content.length)];
      Arrays.fill(padded, (byte) '\n');
      writeFrom(out, padded, oldBytes);
      System.arraycopy(content, 0, padded, 0, content.length);
      writeFrom(out, padded, 0);
      out.truncate(content.length).force(true);
    } catch (IOException overwriteFailure) {
      replaceFailure.addSuppressed(overwriteFailure);
      throw replaceFailure;
    }
  }

  private static void writeFrom(FileChannel out, byte[] bytes, int position) throws IOException {
    ByteBuffer left = ByteBuffer.wrap(bytes).position(position);
    while (left.hasRemaining()) {
      out.write(left, left.position());
    }
    out.force(true);
  }
}
