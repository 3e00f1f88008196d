package dev.millrace.aof.zstd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Reads an RDB or a replication stream, and decompresses it if it begins with a compression header
 * ({@link Envelope}). Uncompressed input is passed through without loading the native library. If
 * the source returns 0 or times out, {@link #read} does the same and may be called again.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class EnvelopeReader implements ReadableByteChannel {
  private enum Format {
    UNKNOWN,
    PLAIN,
    ZSTD
  }

  private final ReadableByteChannel source;
  private final Envelope expected;
  private final ByteBuffer head = ByteBuffer.allocate(Envelope.BYTES);
  private volatile Format format = Format.UNKNOWN;
  private @Nullable FrameDecoder decoder;

  /** Wraps {@code source} without reading from it. The caller must close the source. */
  public EnvelopeReader(ReadableByteChannel source, Envelope expected) {
    this.source = source;
    this.expected = expected;
  }

  /** Detects the format from the first bytes, once; returns false if they have not arrived yet. */
  public boolean detectFormat() throws IOException {
    while (format == Format.UNKNOWN) {
      int known = head.position();
      if (known == Envelope.BYTES) {
        expected.require(head.array());
        decoder = new FrameDecoder(source, expected);
        format = Format.ZSTD;
        break;
      }
      int count = source.read(head.limit(known + 1));
      boolean isInMagic = known < Envelope.MAGIC.length();
      if (count == 0) {
        return false;
      } else if (isInMagic && (count < 0 || head.get(known) != Envelope.MAGIC.charAt(known))) {
        head.flip();
        format = Format.PLAIN;
      } else if (count < 0) {
        throw new UndecodableException(
            expected.subject() + " is truncated in its compression header", false);
      }
    }
    return true;
  }

  /** Whether the input has been detected as compressed. Any thread. */
  public boolean isCompressed() {
    return format == Format.ZSTD;
  }

  /** How many bytes were read from a compressed source; 0 for a plain one. Any thread. */
  public long compressedBytes() {
    return isCompressed() && decoder != null ? decoder.bytesRead() : 0;
  }

  /**
   * {@inheritDoc}
   *
   * @throws UndecodableException on a corrupt frame, but only after all earlier bytes have been
   *     returned
   */
  @Override
  public int read(ByteBuffer into) throws IOException {
    if (!detectFormat()) {
      return 0;
    }
    if (decoder != null) {
      return decoder.read(into);
    }
    int count = Math.min(head.remaining(), into.remaining());
    if (count == 0) {
      return source.read(into);
    }
    into.put(head.array(), head.position(), count);
    head.position(head.position() + count);
    // So far we have copied only the few bytes that were read to detect the format. For an RDB,
    // keep reading, because data always follows and the RDB loader expects full buffers. For a
    // replication stream, return now, because another read could block.
    boolean readMore = expected == Envelope.RDB && into.hasRemaining();
    return readMore ? count + Math.max(0, source.read(into)) : count;
  }

  @Override
  public boolean isOpen() {
    return source.isOpen();
  }

  /** Frees the decoder's memory. No thread may be reading. */
  @Override
  public void close() {
    if (decoder != null) {
      decoder.close();
    }
  }
}
