package dev.millrace.aof.zstd;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ReadableByteChannel;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decodes concatenated zstd frames (RFC 8878) as they arrive. Normally the caller receives a
 * frame's bytes only after the frame's checksum has been verified. There are two exceptions, and
 * neither occurs in Millrace's own replication stream:
 *
 * <ul>
 *   <li>The frame exceeds {@value #HELD_BYTES} bytes, for example in an RDB. Only its last block
 *       then waits for the checksum. This is safe, because a failed RDB load is discarded as a
 *       whole.
 *   <li>The sender pauses between two blocks of a frame that declares no size. Valkey does this
 *       when it flushes, and the checksum may not arrive for hours.
 * </ul>
 *
 * <p>Memory is bounded (law L7): the buffers have a fixed size, and a zstd window of more than
 * {@value #WINDOW_BYTES_MAX} bytes is rejected.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
final class FrameDecoder implements AutoCloseable {
  static final int HELD_BYTES = 2 << 20;

  /**
   * The maximum zstd window size that RFC 8878 recommends; enough for compression levels up to 19.
   */
  static final int WINDOW_BYTES_MAX = 8 << 20;

  private static final int BLOCK_BYTES_MAX = 128 << 10;
  private static final int BLOCK_HEADER_BYTES = 3;
  private static final int CHECKSUM_BYTES = 4;
  private static final int RUN_LENGTH_BLOCK = 1;

  private enum Part {
    HEADER,
    BLOCK,
    CHECKSUM
  }

  private final ReadableByteChannel source;
  private final Envelope content;
  private final ZstdDecompressCtx decompressor;
  private final Arena arena;
  private final ByteBuffer input;

  // The decoded bytes, in three parts. Bytes [0, delivered) were already returned to the caller.
  // Bytes [delivered, released) are ready to return. The rest are held back until the frame's
  // checksum is verified.
  private final ByteBuffer output;
  private int delivered;
  private int released;

  private Part next = Part.HEADER;
  private FrameHeader frame = FrameHeader.NONE;
  private long frameStart = Envelope.BYTES;
  private long releasedEarlyBytes;
  private final AtomicLong bytesRead = new AtomicLong(Envelope.BYTES);
  private @Nullable UndecodableException failure;

  /**
   * Creates a decoder for a source whose compression header has already been read. Loads the native
   * library if necessary.
   */
  @SuppressWarnings("MustBeClosedChecker") // The arena is closed with the decoder.
  FrameDecoder(ReadableByteChannel source, Envelope content) throws IOException {
    ZstdLibrary.load();
    this.source = source;
    this.content = content;
    this.decompressor = new ZstdDecompressCtx();
    this.arena = Arena.ofShared();
    this.input =
        arena.allocate(2 * BLOCK_BYTES_MAX).asByteBuffer().order(ByteOrder.LITTLE_ENDIAN).limit(0);
    this.output = arena.allocate(HELD_BYTES + BLOCK_BYTES_MAX).asByteBuffer();
  }

  /** Bytes read from the source, including the compression header. Any thread. */
  long bytesRead() {
    return bytesRead.get();
  }

  /**
   * Like {@link EnvelopeReader#read}. Reads from the source only when no decoded bytes are ready.
   */
  int read(ByteBuffer into) throws IOException {
    int start = into.position();
    while (into.hasRemaining()) {
      if (delivered < released) {
        deliver(into);
      } else if (failure != null || !decodeOrFail()) {
        if (into.position() > start) {
          break;
        }
        if (failure != null) {
          throw failure;
        }
        int count = refill();
        if (count < 0 && (next != Part.HEADER || input.hasRemaining())) {
          failure = corrupt("truncated");
        } else if (count <= 0) {
          return count;
        }
      }
    }
    return into.position() - start;
  }

  private void deliver(ByteBuffer into) {
    int count = Math.min(into.remaining(), released - delivered);
    into.put(into.position(), output, delivered, count).position(into.position() + count);
    delivered += count;
    if (delivered == released) {
      output.clear();
      delivered = 0;
      released = 0;
    }
  }

  private int refill() throws IOException {
    if (input.position() > 0) {
      input.compact().flip();
    }
    int count = source.read(input.duplicate().clear().position(input.limit()));
    if (count > 0) {
      input.limit(input.limit() + count);
      bytesRead.addAndGet(count);
    }
    return count;
  }

  /** Decodes one header, block or checksum; returns false on failure or if more input is needed. */
  private boolean decodeOrFail() {
    try {
      return switch (next) {
        case HEADER -> decodeHeader();
        case BLOCK -> decodeBlock();
        case CHECKSUM -> feed(CHECKSUM_BYTES) && endFrame();
      };
    } catch (ZstdException e) {
      failure = corrupt(e.getMessage());
    } catch (UndecodableException e) {
      failure = e;
    }
    return false;
  }

  private boolean decodeHeader() throws UndecodableException {
    if (input.remaining() >= Integer.BYTES && input.getInt(input.position()) != FrameHeader.MAGIC) {
      throw corrupt("no frame begins here");
    }
    FrameHeader header = FrameHeader.peek(input);
    if (header == null) {
      return false;
    }
    if (Long.compareUnsigned(header.windowBytes(), WINDOW_BYTES_MAX) > 0) {
      throw corrupt("its window exceeds the limit of " + WINDOW_BYTES_MAX + " bytes");
    }
    frame = header;
    next = Part.BLOCK;
    return feed(header.bytes());
  }

  private boolean decodeBlock() throws UndecodableException {
    if (input.remaining() < BLOCK_HEADER_BYTES) {
      boolean isFlushed =
          content == Envelope.STREAM && !frame.declaresSize() && !input.hasRemaining();
      return isFlushed && releaseEarly();
    }
    // Block header: bit 0 marks the last block, bits 1 and 2 are the type, and the rest is the
    // size.
    int header = (int) FrameHeader.unsigned(input, input.position(), BLOCK_HEADER_BYTES);
    int size = header >>> 3;
    if (size > BLOCK_BYTES_MAX) {
      throw corrupt("a block is too large");
    }
    if (size > 0 && output.remaining() < BLOCK_BYTES_MAX) {
      return releaseEarly();
    }
    if (!feed(BLOCK_HEADER_BYTES + ((header >>> 1 & 3) == RUN_LENGTH_BLOCK ? 1 : size))) {
      return false;
    }
    if ((header & 1) == 0) {
      return true;
    }
    next = Part.CHECKSUM;
    return frame.hasChecksum() || endFrame();
  }

  /** Decodes the next part of the frame; false if it has not arrived in full. */
  private boolean feed(int bytes) throws UndecodableException {
    if (input.remaining() < bytes) {
      return false;
    }
    ByteBuffer part = input.slice(input.position(), bytes);
    decompressor.decompressDirectByteBufferStream(output, part);
    if (part.hasRemaining()) {
      throw corrupt("a block cannot be decoded");
    }
    input.position(input.position() + bytes);
    return true;
  }

  private boolean releaseEarly() {
    released = output.position();
    releasedEarlyBytes += released;
    return released > 0;
  }

  private boolean endFrame() {
    released = output.position();
    releasedEarlyBytes = 0;
    frameStart = bytesRead.get() - input.remaining();
    next = Part.HEADER;
    return true;
  }

  private UndecodableException corrupt(@Nullable String reason) {
    return new UndecodableException(
        "%s is corrupt (zstd frame at byte %d: %s)"
            .formatted(content.subject(), frameStart, reason),
        releasedEarlyBytes > 0);
  }

  /** Frees the decoder's native memory. Idempotent. */
  @Override
  public void close() {
    if (arena.scope().isAlive()) {
      decompressor.close();
      arena.close();
    }
  }
}
