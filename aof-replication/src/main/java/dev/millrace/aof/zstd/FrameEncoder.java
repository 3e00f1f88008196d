package dev.millrace.aof.zstd;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Compresses an RDB or a replication stream into checksummed zstd frames at level 1. The caller
 * writes the {@link Envelope} header first. Each call reads up to {@link #PLAIN_BYTES_MAX} bytes,
 * and needs {@link #ENCODED_BYTES_MAX} free bytes in the output buffer. Both buffers must be
 * direct.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class FrameEncoder implements AutoCloseable {
  public static final int PLAIN_BYTES_MAX = SeekTable.FRAME_BYTES;

  /**
   * The most bytes that one call can write. Includes up to 128 KiB that an earlier {@link #append}
   * may have left in zstd's buffer.
   */
  public static final int ENCODED_BYTES_MAX = SeekTable.STORED_FRAME_BYTES_MAX + (128 << 10);

  private final ZstdCompressCtx compressor;

  /** Loads the native library if necessary. */
  public FrameEncoder() throws IOException {
    ZstdLibrary.load();
    compressor = new ZstdCompressCtx().setLevel(1).setChecksum(true);
  }

  /**
   * Writes one complete frame, with the content size in its header. Any frame started by {@link
   * #append} must be finished first.
   */
  public void frame(ByteBuffer plain, ByteBuffer into) {
    compressor.compress(into, plain);
  }

  /**
   * Adds bytes to the current frame without ending it. Some output may be buffered until the next
   * call. Prefer {@link #frame}: this method uses zstd-jni's streaming API, which delays garbage
   * collection while it runs.
   */
  public void append(ByteBuffer plain, ByteBuffer into) {
    compressor.compressDirectByteBufferStream(into, plain, EndDirective.CONTINUE);
    Check.that(!plain.hasRemaining(), "no room for a zstd block");
  }

  /** Writes the output that {@link #append} has buffered, and leaves the frame open. */
  public void flush(ByteBuffer into) {
    drain(into, EndDirective.FLUSH);
  }

  /** Ends the open frame. */
  public void finish(ByteBuffer into) {
    drain(into, EndDirective.END);
  }

  private void drain(ByteBuffer into, EndDirective directive) {
    boolean isFlushed =
        compressor.compressDirectByteBufferStream(into, into.slice(0, 0), directive);
    Check.that(isFlushed, "no room for the end of a zstd frame");
  }

  @Override
  public void close() {
    compressor.close();
  }
}
