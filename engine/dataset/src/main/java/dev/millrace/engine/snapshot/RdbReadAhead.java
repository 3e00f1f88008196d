package dev.millrace.engine.snapshot;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.EnvelopeReader;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.memory.KeyHashing;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs an {@link RdbChunkSource} on its own thread, a few chunks ahead of the thread that inserts
 * the keys. If reading fails, the inserting thread first receives all chunks read so far, and then
 * the exception.
 *
 * <p>Owned by: the inserting thread.
 */
public final class RdbReadAhead implements AutoCloseable {
  private static final int CHUNKS = 6;

  /**
   * A progress callback, run on the thread that inserts the keys. It is called for each chunk, and
   * also while that thread waits for a chunk.
   */
  @FunctionalInterface
  public interface Progress {
    /** Reports the total bytes consumed from the source. An exception aborts the load. */
    void consumed(long bytes) throws IOException;
  }

  private final List<RdbChunk> chunks = new ArrayList<>();
  private final EnvelopeReader plain;
  private final Progress progress;
  private @Nullable RdbChunkSource stage;
  private final WorkAhead<RdbChunk> ahead;
  private long bytesTaken;

  /**
   * Starts reading immediately.
   *
   * @param source a blocking channel; not closed here, and not used after {@link #close}
   * @param checksum whether to compute the checksum ({@code rdbchecksum})
   * @param hashing the hash function of the target keyspace
   */
  public RdbReadAhead(
      Environment environment,
      ReadableByteChannel source,
      boolean checksum,
      KeyHashing hashing,
      Progress progress) {

    this.plain = new EnvelopeReader(source, Envelope.RDB);
    this.progress = progress;
    try {
      while (chunks.size() < CHUNKS) {
        chunks.add(new RdbChunk());
      }
      this.stage = new RdbChunkSource(plain, checksum, hashing);
      this.ahead = new WorkAhead<>(environment, "rdb-reader", chunks, stage);
    } catch (OutOfMemoryError e) {
      release();
      throw e;
    }
  }

  /** Returns the next chunk, or null at end of input. Release the chunk with {@link #recycle}. */
  @Nullable RdbChunk next() throws IOException {
    RdbChunk chunk = ahead.take(() -> progress.consumed(sourceBytes()));
    if (chunk != null) {
      bytesTaken += chunk.bytes;
      progress.consumed(sourceBytes());
    }
    return chunk;
  }

  private long sourceBytes() {
    return isCompressed() ? plain.compressedBytes() : bytesTaken;
  }

  /** Whether the source has turned out to be compressed with zstd. */
  public boolean isCompressed() {
    return plain.isCompressed();
  }

  void recycle(RdbChunk chunk) {
    ahead.recycle(chunk);
  }

  /** Whether no further chunk follows. Call after the reader has finished. */
  public boolean isAtEnd() throws IOException {
    return next() == null;
  }

  /**
   * Stops the read-ahead thread and waits for it to exit. If the source's reads are not
   * interruptible, close the source first.
   */
  @Override
  public void close() {
    ahead.close();
    release();
  }

  private void release() {
    plain.close();
    chunks.forEach(RdbChunk::close);
    if (stage != null) {
      stage.close();
    }
  }
}
