package dev.millrace.aof.directory;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.zstd.CorruptFrameException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/**
 * Operations on a segment's file, whether plain (uncompressed) or compressed. A conversion fsyncs
 * the new file before deleting the old one. If both files exist, the plain file takes precedence.
 *
 * <p>Threads: any but the executor.
 */
public final class SegmentFiles {
  private static final String EXPANDING = LogFiles.TEMPORARY_PREFIX + "expanding.aof";

  private SegmentFiles() {}

  /**
   * Opens a segment for reading its uncompressed bytes, even while a server is compressing or
   * decompressing the file.
   */
  public static SegmentFile open(SegmentStore store, SegmentName name) throws IOException {
    try {
      return store.openToRead(name.fileName());
    } catch (NoSuchFileException notPlain) {
      try {
        return CompressedSegment.open(store, name.compressedFileName());
      } catch (NoSuchFileException notCompressed) {
        return store.openToRead(name.fileName());
      }
    }
  }

  public static void delete(SegmentStore store, SegmentName name) throws IOException {
    store.delete(name.compressedFileName());
    store.delete(name.fileName());
  }

  /**
   * Writes the uncompressed (plain) file of a compressed segment. The caller deletes the compressed
   * file.
   *
   * <pre>
   * 1. decode into a temporary file, fsync it,   crash: a temporary file, removed at startup
   *    compare it with the segment's checksum
   * 2. rename it, fsync the directory            crash: both files exist; the plain one is used
   * </pre>
   *
   * @param bytesMax maximum bytes to decode. With 0 the result is an empty file, even if the
   *     compressed file is corrupt
   */
  public static void expand(SegmentStore store, SegmentName name, long bytesMax)
      throws IOException {
    store.delete(EXPANDING);
    try {
      try (SegmentFile plain = store.create(EXPANDING)) {
        if (bytesMax > 0) {
          decode(store, name, bytesMax, plain);
        }
      }
      store.rename(EXPANDING, name.fileName());
    } finally {
      store.delete(EXPANDING);
    }
    store.syncDirectory();
  }

  private static void decode(SegmentStore store, SegmentName name, long bytesMax, SegmentFile plain)
      throws IOException {
    try (CompressedSegment source = CompressedSegment.open(store, name.compressedFileName())) {
      long bytes = Math.min(bytesMax, source.size());
      source.copy(0, bytes, plain);
      if (bytes == source.size()
          && Checksums.crc32c(plain, bytes) != source.index().plainCrc32c()) {
        throw new CorruptFrameException(source.name(), "wrong checksum");
      }
    }
  }
}
