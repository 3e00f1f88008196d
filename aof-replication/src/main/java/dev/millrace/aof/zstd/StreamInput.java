package dev.millrace.aof.zstd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Reads a master's replication stream into byte arrays, decompressing it if necessary.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class StreamInput implements AutoCloseable {
  private static final int COPY_BYTES = 64 << 10;

  /**
   * The connection to the master. At the end of the stream, a read throws instead of returning -1.
   */
  @FunctionalInterface
  public interface Source {
    /** Reads the available bytes; may return 0. */
    int read(byte[] into, int offset, int length) throws IOException;
  }

  private final Source source;
  private final @Nullable EnvelopeReader reader;

  /**
   * Wraps {@code source} without reading from it.
   *
   * @param mayBeCompressed whether zstd was offered to the master
   */
  public StreamInput(Source source, boolean mayBeCompressed) {
    this.source = source;
    this.reader = mayBeCompressed ? new EnvelopeReader(new Channel(), Envelope.STREAM) : null;
  }

  /** As {@link EnvelopeReader#read}. */
  public int read(byte[] into, int offset, int length) throws IOException {
    return reader == null
        ? source.read(into, offset, length)
        : reader.read(ByteBuffer.wrap(into, offset, length));
  }

  /** Whether the stream has been detected as compressed. Any thread. */
  public boolean isCompressed() {
    return reader != null && reader.isCompressed();
  }

  /** Frees the decoder's memory. No thread may be reading. */
  @Override
  public void close() {
    if (reader != null) {
      reader.close();
    }
  }

  private final class Channel implements ReadableByteChannel {
    private final byte[] copy = new byte[COPY_BYTES];

    @Override
    public int read(ByteBuffer into) throws IOException {
      int count = source.read(copy, 0, Math.min(copy.length, into.remaining()));
      into.put(copy, 0, count);
      return count;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {
      // The caller closes the connection.
    }
  }
}
