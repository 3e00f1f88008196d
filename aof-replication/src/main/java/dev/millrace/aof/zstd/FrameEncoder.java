package dev.millrace.aof.zstd;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Compresses what follows an {@link Envelope} into checksummed frames at level 1. Each call takes
 * up to {@link #PLAIN_BYTES_MAX} bytes from a direct buffer, and needs {@link #ENCODED_BYTES_MAX}
 * free bytes in another.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class FrameEncoder implements AutoCloseable {
  public static final int PLAIN_BYTES_MAX = SeekTable.FRAME_BYTES;

  /** Includes up to 128 KiB that an earlier {@link #append} may have buffered. */
  public static final int ENCODED_BYTES_MAX = SeekTable.STORED_FRAME_BYTES_MAX + (128 << 10);

  private final ZstdCompressCtx compressor;

  /** Loads the native library if necessary. */
  public FrameEncoder() throws IOException {
    ZstdLibrary.load();
    compressor = new ZstdCompressCtx().setLevel(1).setChecksum(true);
  }

  /** Writes one whole frame, whose header declares its size. No frame may be open. */
  public void frame(ByteBuffer plain, ByteBuffer into) {
    compressor.compress(into, plain);
  }

  /**
   * Adds to a frame that stays open; some of the output may come only with the next call. Prefer
   * {@link #frame}: zstd-jni delays garbage collections while it streams.
   */
  public void append(ByteBuffer plain, ByteBuffer into) {
    compressor.compressDirectByteBufferStream(into, plain, EndDirective.CONTINUE);
    Check.that(!plain.hasRemaining(), "no room for a zstd block");
  }

  /** Ends the open frame. */
  public void finish(ByteBuffer into) {
    boolean isFlushed =
        compressor.compressDirectByteBufferStream(into, into.slice(0, 0), EndDirective.END);
    Check.that(isFlushed, "no room for the end of a zstd frame");
  }

  @Override
  public void close() {
    compressor.close();
  }
}
