package dev.millrace.aof.zstd;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;

/**
 * Provides random access to seekable zstd data (see {@link SeekTable}) by uncompressed offset. A
 * frame is fully decoded and verified before any of its bytes are returned. The last decoded frame
 * is cached. Until closed, the reader holds less than 1 MB of native memory, regardless of the
 * sizes that frame headers declare.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class SeekableReader implements ByteSource, AutoCloseable {
  private static final int NO_FRAME = -1;

  private final String name;
  private final ByteSource source;
  private final SeekTable table;
  private final ZstdDecompressCtx decompressor;
  // The buffers are off-heap, because zstd-jni delays garbage collection while it works on an
  // array.
  private final Arena arena;
  private final ByteBuffer stored;
  private final ByteBuffer plain;
  private int decodedFrame = NO_FRAME;

  /**
   * Creates a reader that fetches each frame with one read of {@code source}. Loads the native
   * library if necessary.
   *
   * @param name the file or object name, for error messages
   */
  @SuppressWarnings("MustBeClosedChecker") // close() closes the arena
  public SeekableReader(String name, ByteSource source, SeekTable table) throws IOException {
    ZstdLibrary.load();
    this.name = name;
    this.source = source;
    this.table = table;
    this.decompressor = new ZstdDecompressCtx();
    this.arena = Arena.ofShared();
    this.stored = arena.allocate(SeekTable.STORED_FRAME_BYTES_MAX).asByteBuffer();
    this.plain = arena.allocate(SeekTable.FRAME_BYTES).asByteBuffer();
  }

  /**
   * Reads from {@code plainOffset}, but not past the end of that frame. Returns -1 at the end of
   * the data.
   *
   * @throws CorruptFrameException if the frame is corrupt; the message names the frame
   */
  public int read(ByteBuffer into, long plainOffset) throws IOException {
    if (plainOffset >= table.plainBytes()) {
      return -1;
    }
    int frame = table.frameAt(plainOffset);
    if (frame != decodedFrame) {
      decodedFrame = NO_FRAME;
      decode(frame);
      decodedFrame = frame;
    }
    int from = (int) (plainOffset - table.plainOffset(frame));
    int length = Math.min(into.remaining(), plain.limit() - from);
    into.put(plain.slice(from, length));
    return length;
  }

  @Override
  public boolean readFully(ByteBuffer into, long plainOffset) throws IOException {
    for (long at = plainOffset; into.hasRemaining(); ) {
      int length = read(into, at);
      if (length < 0) {
        return false;
      }
      at += length;
    }
    return true;
  }

  private void decode(int frame) throws IOException {
    stored.clear().limit((int) (table.position(frame + 1) - table.position(frame)));
    if (!source.readFully(stored, table.position(frame))) {
      throw corrupt(frame, "truncated");
    }
    try {
      decompressor.decompress(plain.clear(), stored.flip());
    } catch (ZstdException e) {
      throw corrupt(frame, String.valueOf(e.getMessage()));
    }
    if (plain.flip().limit() != table.plainOffset(frame + 1) - table.plainOffset(frame)) {
      throw corrupt(frame, "its size differs from the seek table");
    }
  }

  private CorruptFrameException corrupt(int frame, String reason) {
    return CorruptFrameException.ofFrame(name, table, frame, reason);
  }

  /** Frees the reader's native memory. The source stays open. */
  @Override
  public void close() {
    decompressor.close();
    arena.close();
  }
}
