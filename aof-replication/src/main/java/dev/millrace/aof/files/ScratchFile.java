package dev.millrace.aof.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Anonymous temporary files that disappear when closed or when the process exits. */
public final class ScratchFile {
  private static final Logger LOG = LoggerFactory.getLogger(ScratchFile.class);

  // A volume with less free space than this is treated as full. Creating a file there might
  // succeed, but writing to the file would fail.
  private static final long FREE_BYTES_MIN = 16L << 20;

  private ScratchFile() {}

  /**
   * Opens an empty file on a directory's volume, or in memory if the volume is full or the
   * directory is null or not writable.
   */
  public static FileChannel open(@Nullable Path directory) throws IOException {
    return directory == null
        ? openInMemory()
        : open(directory, FileSegmentStore.usableBytes(directory));
  }

  public static FileChannel open(Path directory, long freeBytes) throws IOException {
    if (freeBytes >= FREE_BYTES_MIN && Files.isWritable(directory)) {
      try {
        return onDisk(directory, ScratchFile::openNamed);
      } catch (IOException e) {
        LOG.debug("Cannot create a scratch file in {}", directory, e);
      }
    }
    return openInMemory();
  }

  private static FileChannel openInMemory() throws IOException {
    int descriptor = Descriptors.openInMemory("scratch");
    try {
      return openNamed(Descriptors.path(descriptor));
    } finally {
      Descriptors.close(descriptor);
    }
  }

  /** Opens an empty file on a directory's volume, without the in-memory fallback. */
  public static SegmentFile openOnDisk(Path directory) throws IOException {
    return onDisk(
        directory,
        path -> new FileSegmentFile(path, StandardOpenOption.READ, StandardOpenOption.WRITE));
  }

  @FunctionalInterface
  private interface Opener<F> {
    F open(Path path) throws IOException;
  }

  private static <F extends Closeable> F onDisk(Path directory, Opener<F> opener)
      throws IOException {
    Path path = Files.createTempFile(directory, "temp-", "");
    F file = null;
    try {
      file = opener.open(path);
      Files.delete(path);
      // Fsync the deletion. Otherwise the file could reappear after a power cut, and nothing would
      // ever delete it.
      FileSegmentStore.syncDirectory(directory);
      return file;
    } catch (IOException e) {
      if (file != null) {
        file.close();
      }
      Files.deleteIfExists(path);
      throw e;
    }
  }

  private static FileChannel openNamed(Path path) throws IOException {
    return FileSegmentFile.openChannel(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }
}
