package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Region;
import java.nio.ByteBuffer;

/**
 * A chunk of an RDB file. The unconsumed end of the previous chunk is copied in front of it, so
 * that strings stay contiguous.
 *
 * <pre>
 *   [ carry-over of up to {@value #ROOM_BYTES} bytes | data | hints ]
 * </pre>
 *
 * <p>Owned by: one thread at a time; handing it over publishes it.
 */
final class RdbChunk implements AutoCloseable {
  /** The longest string that is returned in place, without copying. */
  static final int ROOM_BYTES = 128 << 10;

  static final int DATA_BYTES = 256 << 10;

  private final Region region = new Region(ROOM_BYTES + DATA_BYTES + RdbHints.BYTES);
  private final ByteBuffer view = region.view();

  /** Precomputed results for the strings and keys that end in this chunk. */
  final RdbHints hints = new RdbHints(region.address() + ROOM_BYTES + DATA_BYTES);

  /** Number of bytes read. */
  int bytes;

  /** The checksum of the file up to the start of this chunk. */
  long crcBefore;

  /** The address of the chunk's data. */
  long address() {
    return region.address() + ROOM_BYTES;
  }

  /** A buffer over the whole data area, for reading into. */
  ByteBuffer space() {
    return view.clear().position(ROOM_BYTES).limit(ROOM_BYTES + DATA_BYTES);
  }

  @Override
  public void close() {
    region.close();
  }
}
