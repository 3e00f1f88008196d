package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Region;
import java.nio.ByteBuffer;

/**
 * A buffer that holds one chunk of an RDB file. The unread end of the previous chunk is copied in
 * front of the data, so that a string that spans both chunks is contiguous.
 *
 * <pre>
 *   [ carry-over of up to {@value #CARRY_OVER_BYTES} bytes | data | hints ]
 * </pre>
 *
 * <p>Owned by: one thread at a time; the handoff between threads guarantees memory visibility.
 */
final class RdbChunk implements AutoCloseable {
  /**
   * Size of the carry-over area before the data. Strings up to this length are returned without
   * copying.
   */
  static final int CARRY_OVER_BYTES = 128 << 10;

  static final int DATA_BYTES = 256 << 10;

  private final Region region = new Region(CARRY_OVER_BYTES + DATA_BYTES + RdbHints.BYTES);
  private final ByteBuffer view = region.view();

  /** The precomputed key hashes and decompressed strings for items that end in this chunk. */
  final RdbHints hints = new RdbHints(region.address() + CARRY_OVER_BYTES + DATA_BYTES);

  /** Number of bytes read. */
  int bytes;

  /** The checksum of the file up to the start of this chunk. */
  long crcBefore;

  /** The address of the chunk's data. */
  long address() {
    return region.address() + CARRY_OVER_BYTES;
  }

  /** A buffer over the whole data area, for reading into. */
  ByteBuffer space() {
    return view.clear().position(CARRY_OVER_BYTES).limit(CARRY_OVER_BYTES + DATA_BYTES);
  }

  @Override
  public void close() {
    region.close();
  }
}
