package dev.millrace.aof.directory;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.zstd.CorruptFrameException;
import dev.millrace.aof.zstd.SeekTable;
import dev.millrace.aof.zstd.SeekableReader;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a compressed segment that returns the uncompressed bytes. Reading a corrupt
 * frame throws {@link CorruptFrameException} and returns no data.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class CompressedSegment implements SegmentFile {
  private final SegmentFile stored;
  private final CompressedIndex index;
  private final SeekTable table;
  private final SeekableReader reader;
  private @Nullable ByteBuffer storedFrame;

  private CompressedSegment(SegmentFile stored) throws IOException {
    this.stored = stored;
    this.index = CompressedIndex.read(stored);
    this.table = index.table();
    this.reader = new SeekableReader(stored.name(), stored::readFully, table);
  }

  public static CompressedSegment open(SegmentStore store, String fileName) throws IOException {
    SegmentFile stored = store.openToRead(fileName);
    try {
      return new CompressedSegment(stored);
    } catch (IOException | RuntimeException e) {
      stored.close();
      throw e;
    }
  }

  public CompressedIndex index() {
    return index;
  }

  /**
   * Decodes the frame that contains {@code position}. Returns the number of bytes left in the frame
   * from that position.
   */
  public long decodeFrameAt(long position) throws IOException {
    read(ByteBuffer.allocate(0), position);
    return table.plainOffset(table.frameAt(position) + 1) - position;
  }

  /**
   * Implements {@code SegmentSource.nextFrames}. Both positions refer to the uncompressed segment.
   */
  public @Nullable StoredFrames framesAt(long position, long endPosition, long storedBytesMax)
      throws IOException {
    int first = table.frameAt(position);
    if (table.plainOffset(first) != position) {
      return null;
    }
    int end = first;
    while (end < table.frames()
        && table.plainOffset(end + 1) <= endPosition
        && (end == first || table.position(end + 1) - table.position(first) <= storedBytesMax)) {
      verifyStored(end++);
    }
    long storedBytes = table.position(end) - table.position(first);
    return end == first
        ? null
        : new StoredFrames(
            stored, table.position(first), storedBytes, table.plainOffset(end) - position);
  }

  /**
   * Verifies a frame before it is sent. A replica would reject a corrupt frame and request it again
   * forever.
   */
  private void verifyStored(int frame) throws IOException {
    ByteBuffer bytes = storedFrame;
    if (bytes == null) {
      bytes = ByteBuffer.allocate(SeekTable.STORED_FRAME_BYTES_MAX);
      storedFrame = bytes;
    }
    bytes.clear().limit((int) (table.position(frame + 1) - table.position(frame)));
    boolean isComplete = stored.readFully(bytes, table.position(frame));
    CRC32C crc = new CRC32C();
    crc.update(bytes.flip());
    if (!isComplete || (int) crc.getValue() != index.storedCrc32c(frame)) {
      throw CorruptFrameException.ofFrame(
          name(), table, frame, isComplete ? "wrong checksum" : "truncated");
    }
  }

  @Override
  public String name() {
    return stored.name();
  }

  @Override
  public long size() {
    return table.plainBytes();
  }

  @Override
  public int read(ByteBuffer into, long position) throws IOException {
    return reader.read(into, position);
  }

  @Override
  public MemorySegment map(Arena arena, long bytes) throws IOException {
    return map(arena, 0, bytes);
  }

  /** Decompresses the requested range into memory allocated from the arena. */
  @Override
  public MemorySegment map(Arena arena, long position, long bytes) throws IOException {
    MemorySegment plain = arena.allocate(bytes);
    if (!readFully(plain.asByteBuffer(), position)) {
      throw new EOFException("unexpected end of file in " + name());
    }
    return plain.asReadOnly();
  }

  @Override
  public void write(ByteBuffer bytes, long position) {
    throw unsupported();
  }

  @Override
  public void sync() {
    throw unsupported();
  }

  @Override
  public void truncate(long size) {
    throw unsupported();
  }

  @Override
  public int descriptor() {
    throw unsupported();
  }

  @Override
  public FileChannel channel() {
    throw unsupported();
  }

  private UnsupportedOperationException unsupported() {
    return new UnsupportedOperationException(name() + " is compressed");
  }

  @Override
  public void close() throws IOException {
    try (stored) {
      reader.close();
    }
  }
}
