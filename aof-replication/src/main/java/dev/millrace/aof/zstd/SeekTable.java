package dev.millrace.aof.zstd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The index of frame positions in zstd's seekable format ({@code contrib/seekable_format} of
 * facebook/zstd). Numbers are little-endian and have 4 bytes. "Plain" means uncompressed, and
 * "stored" means compressed.
 *
 * <pre>
 *   data frames   each has a checksum and {@link #FRAME_BYTES} plain bytes; the last may have fewer
 *   metadata      optional:  0x184D2A50 | length | the caller's bytes
 *   seek table    0x184D2A5E | length | for each frame above: stored bytes, plain bytes |
 *                 number of entries | one byte of flags, 0 | 0x8F92EAB1
 * </pre>
 *
 * <p>The metadata and the seek table are skippable frames, so {@code zstd -d} ignores them and
 * outputs only the data. The table has no checksum. A corrupt entry still cannot shift the
 * uncompressed offsets, because those are computed from the fixed frame size.
 *
 * <p>Immutable. Reading the table does not need the native library.
 */
public final class SeekTable {
  /** The uncompressed size of every data frame except the last. */
  public static final int FRAME_BYTES = 256 << 10;

  /** Upper bound on a frame's compressed size, even for incompressible data. */
  public static final int STORED_FRAME_BYTES_MAX = FRAME_BYTES + FRAME_BYTES / 128;

  static final int METADATA_BYTES_MAX = 64 << 20;
  // This many frames hold 1 TiB of uncompressed data, and need a seek table of 32 MiB.
  static final int FRAMES_MAX = 1 << 22;

  private static final int METADATA_MAGIC = 0x184D2A50;
  private static final int TABLE_MAGIC = 0x184D2A5E;
  private static final int FOOTER_MAGIC = 0x8F92EAB1;
  private static final int HEADER_BYTES = 8;
  private static final int ENTRY_BYTES = 8;
  private static final int FOOTER_BYTES = 9;

  // The start position of each data frame, followed by the end position of the last frame.
  private final long[] positions;
  private final long plainBytes;
  // The size of the metadata frame including its header, or 0 if there is no such frame.
  private final int metadataFrameBytes;

  private SeekTable(long[] positions, long plainBytes, int metadataFrameBytes) {
    this.positions = positions;
    this.plainBytes = plainBytes;
    this.metadataFrameBytes = metadataFrameBytes;
  }

  static SeekTable of(long[] positions, long plainBytes, byte[] metadata) {
    int frameBytes = metadata.length == 0 ? 0 : HEADER_BYTES + metadata.length;
    return new SeekTable(positions, plainBytes, frameBytes);
  }

  /**
   * Reads the seek table from the end of a source that is {@code storedBytes} long. Takes two
   * reads.
   *
   * @param name the file or object name, for error messages
   */
  public static SeekTable read(String name, ByteSource source, long storedBytes)
      throws IOException {
    ByteBuffer footer = read(name, source, storedBytes - FOOTER_BYTES, FOOTER_BYTES);
    int entries = footer.getInt();
    if (footer.get() != 0 || footer.getInt() != FOOTER_MAGIC) {
      throw new CorruptFrameException(name, "it does not end with a zstd seek table");
    }
    if (entries < 0 || entries > FRAMES_MAX + 1) {
      throw invalid(name);
    }
    ByteBuffer bytes = read(name, source, storedBytes - tableBytes(entries), tableBytes(entries));
    if (bytes.getInt() != TABLE_MAGIC || bytes.getInt() != bytes.capacity() - HEADER_BYTES) {
      throw invalid(name);
    }
    SeekTable table = parse(name, bytes, entries);
    if (table.storedBytes() != storedBytes) {
      throw invalid(name);
    }
    return table;
  }

  private static SeekTable parse(String name, ByteBuffer bytes, int entries) throws IOException {
    long[] positions = new long[entries + 1];
    long plainBytes = 0;
    for (int i = 0; i < entries; i++) {
      int stored = bytes.getInt();
      int plain = bytes.getInt();
      boolean isMetadata = plain == 0 && i == entries - 1;
      if (isMetadata && stored > HEADER_BYTES && stored <= HEADER_BYTES + METADATA_BYTES_MAX) {
        return new SeekTable(Arrays.copyOf(positions, entries), plainBytes, stored);
      }
      if (stored <= 0 || stored > STORED_FRAME_BYTES_MAX) {
        throw invalid(name);
      }
      if (plain <= 0 || plain > FRAME_BYTES || plainBytes % FRAME_BYTES != 0) {
        throw invalid(name);
      }
      positions[i + 1] = positions[i] + stored;
      plainBytes += plain;
    }
    return new SeekTable(positions, plainBytes, 0);
  }

  private static CorruptFrameException invalid(String name) {
    return new CorruptFrameException(name, "invalid zstd seek table");
  }

  private static ByteBuffer read(String name, ByteSource source, long position, int length)
      throws IOException {
    if (position >= 0) {
      ByteBuffer bytes = ByteBuffer.allocate(length);
      if (source.readFully(bytes, position)) {
        return bytes.flip().order(ByteOrder.LITTLE_ENDIAN);
      }
    }
    throw new CorruptFrameException(name, "it is truncated");
  }

  private static int tableBytes(int entries) {
    return HEADER_BYTES + entries * ENTRY_BYTES + FOOTER_BYTES;
  }

  /**
   * Returns the content of the metadata frame, or an empty array if there is no such frame. No
   * checksum protects this content.
   */
  public byte[] readMetadata(String name, ByteSource source) throws IOException {
    if (metadataFrameBytes == 0) {
      return new byte[0];
    }
    ByteBuffer frame = read(name, source, position(frames()), metadataFrameBytes);
    if (frame.getInt() != METADATA_MAGIC || frame.getInt() != frame.remaining()) {
      throw new CorruptFrameException(name, "invalid metadata frame");
    }
    byte[] metadata = new byte[frame.remaining()];
    frame.get(metadata);
    return metadata;
  }

  /** Encodes the metadata frame and the seek table. */
  ByteBuffer encode(byte[] metadata) {
    int tableBytes = tableBytes(entries());
    ByteBuffer bytes =
        ByteBuffer.allocate(metadataFrameBytes + tableBytes).order(ByteOrder.LITTLE_ENDIAN);
    if (metadataFrameBytes > 0) {
      bytes.putInt(METADATA_MAGIC).putInt(metadata.length).put(metadata);
    }
    bytes.putInt(TABLE_MAGIC).putInt(tableBytes - HEADER_BYTES);
    for (int i = 0; i < frames(); i++) {
      bytes.putInt((int) (position(i + 1) - position(i)));
      bytes.putInt((int) (plainOffset(i + 1) - plainOffset(i)));
    }
    if (metadataFrameBytes > 0) {
      bytes.putInt(metadataFrameBytes).putInt(0);
    }
    return bytes.putInt(entries()).put((byte) 0).putInt(FOOTER_MAGIC).flip();
  }

  private int entries() {
    return frames() + (metadataFrameBytes == 0 ? 0 : 1);
  }

  /** The number of data frames. */
  public int frames() {
    return positions.length - 1;
  }

  /** Returns the index of the data frame that contains an uncompressed offset. */
  public int frameAt(long plainOffset) {
    return (int) (plainOffset / FRAME_BYTES);
  }

  /** A frame's file position. Index {@link #frames} gives the end of the last frame. */
  public long position(int frame) {
    return positions[frame];
  }

  /**
   * Returns the uncompressed offset of a frame's first byte. Index {@link #frames} gives the total
   * uncompressed size.
   */
  public long plainOffset(int frame) {
    return Math.min(plainBytes, (long) frame * FRAME_BYTES);
  }

  /** The size after decompression. */
  public long plainBytes() {
    return plainBytes;
  }

  /** The size of the whole file or object. */
  public long storedBytes() {
    return position(frames()) + metadataFrameBytes + tableBytes(entries());
  }
}
