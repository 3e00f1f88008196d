package dev.millrace.aof.zstd;

import com.github.luben.zstd.ZstdCompressCtx;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;

/**
 * Writes seekable zstd data (see {@link SeekTable}) at compression level 1. The writer holds about
 * 1.5 MB of native memory until closed, and is unusable after a failure.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class SeekableWriter implements AutoCloseable {
  /** Receives the compressed output. */
  @FunctionalInterface
  public interface Sink {
    /** Receives one data frame or the trailer. The bytes are valid only during the call. */
    void write(ByteBuffer bytes, long position) throws IOException;
  }

  private final Sink sink;
  private final ZstdCompressCtx compressor;
  // The buffers are off-heap, because zstd-jni delays garbage collection while it works on an
  // array.
  private final Arena arena;
  private final ByteBuffer plain;
  private final ByteBuffer stored;
  private final LongStream.Builder positions = LongStream.builder().add(0);
  private long plainBytes;
  private long storedBytes;

  /** Loads the native library if necessary. */
  @SuppressWarnings("MustBeClosedChecker") // close() closes the arena
  public SeekableWriter(Sink sink) throws IOException {
    ZstdLibrary.load();
    this.sink = sink;
    this.compressor = new ZstdCompressCtx().setLevel(1).setChecksum(true);
    this.arena = Arena.ofShared();
    this.plain = arena.allocate(SeekTable.FRAME_BYTES).asByteBuffer();
    this.stored = arena.allocate(SeekTable.STORED_FRAME_BYTES_MAX).asByteBuffer();
  }

  /** Buffers all remaining bytes, and writes a frame whenever the buffer is full. */
  public void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      int length = Math.min(bytes.remaining(), plain.remaining());
      plain.put(bytes.slice(bytes.position(), length));
      bytes.position(bytes.position() + length);
      if (!plain.hasRemaining()) {
        writeFrame();
      }
    }
  }

  /** Bytes written to the sink so far. */
  public long storedBytes() {
    return storedBytes;
  }

  /**
   * Flushes the last frame now, so that the caller can describe all frames in the metadata. Only
   * {@link #finish} may follow.
   */
  public void writeLastFrame() throws IOException {
    if (plain.position() > 0) {
      writeFrame();
    }
  }

  /** Writes the last frame and the seek table. */
  public SeekTable finish() throws IOException {
    return finish(new byte[0]);
  }

  /**
   * Like {@link #finish()}, but also stores up to 64 MiB of metadata, which {@link
   * SeekTable#readMetadata} reads back.
   */
  public SeekTable finish(byte[] metadata) throws IOException {
    Check.that(metadata.length <= SeekTable.METADATA_BYTES_MAX, "too much metadata");
    writeLastFrame();
    SeekTable table = SeekTable.of(positions.build().toArray(), plainBytes, metadata);
    Check.that(table.frames() <= SeekTable.FRAMES_MAX, "too many frames");
    emit(table.encode(metadata));
    return table;
  }

  private void writeFrame() throws IOException {
    plainBytes += plain.position();
    compressor.compress(stored.clear(), plain.flip());
    plain.clear();
    emit(stored.flip());
    positions.add(storedBytes);
  }

  private void emit(ByteBuffer bytes) throws IOException {
    long position = storedBytes;
    storedBytes += bytes.remaining();
    sink.write(bytes, position);
  }

  /** Frees native memory without flushing. */
  @Override
  public void close() {
    compressor.close();
    arena.close();
  }
}
