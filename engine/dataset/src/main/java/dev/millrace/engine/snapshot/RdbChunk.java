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
   * The space reserved at the front of this buffer for the unread end of the previous chunk. A
   * string up to this length can be read in place, even if it spans two chunks.
   */
  static final int CARRY_OVER_BYTES = 128 << 10;

  static final int DATA_BYTES = 256 << 10;

  private final Region region = new Region(CARRY_OVER_BYTES + DATA_BYTES + RdbHints.BYTES);
  private final ByteBuffer view = region.view();

  /**
   * The key hashes and decompressed strings that the read-ahead thread computed for this chunk. If
   * a string spans two chunks, its results are in the second chunk.
   */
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
