package dev.millrace.aof.directory;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.zstd.CorruptFrameException;
import dev.millrace.aof.zstd.SeekTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The trailer of a compressed segment: a {@link SeekTable} and a metadata frame. Immutable.
 *
 * <p>The metadata frame is a list of big-endian CRC32C checksums. The first covers the whole
 * uncompressed segment, and is also in the ledger. It is followed by one checksum for each
 * compressed frame, in frame order.
 */
public final class CompressedIndex {
  private final SeekTable table;
  private final ByteBuffer checksums;

  private CompressedIndex(SeekTable table, byte[] checksums) {
    this.table = table;
    this.checksums = ByteBuffer.wrap(checksums);
  }

  public static CompressedIndex read(SegmentStore store, SegmentName name) throws IOException {
    try (SegmentFile file = store.openToRead(name.compressedFileName())) {
      return read(file);
    }
  }

  public static CompressedIndex read(SegmentFile file) throws IOException {
    SeekTable table = SeekTable.read(file.name(), file::readFully, file.size());
    byte[] checksums = table.readMetadata(file.name(), file::readFully);
    if (checksums.length != (1 + table.frames()) * Integer.BYTES) {
      throw new CorruptFrameException(file.name(), "its checksums are missing");
    }
    return new CompressedIndex(table, checksums);
  }

  public static byte[] metadata(int plainCrc32c, List<Integer> storedCrc32cs) {
    ByteBuffer bytes = ByteBuffer.allocate((1 + storedCrc32cs.size()) * Integer.BYTES);
    bytes.putInt(plainCrc32c);
    storedCrc32cs.forEach(bytes::putInt);
    return bytes.array();
  }

  public SeekTable table() {
    return table;
  }

  public int plainCrc32c() {
    return checksums.getInt(0);
  }

  int storedCrc32c(int frame) {
    return checksums.getInt((1 + frame) * Integer.BYTES);
  }
}
