package dev.millrace.aof.zstd;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The header of a zstd frame (RFC 8878, section 3.1.1.1). zstd-jni does not expose its fields.
 *
 * <pre>
 *   magic (4) | descriptor (1) | window (0 or 1) | dictionary ID (0 to 4) | content size (0 to 8)
 * </pre>
 *
 * @param bytes the header's own length
 * @param windowBytes unsigned; how much history the decoder must keep
 */
record FrameHeader(int bytes, long windowBytes, boolean declaresSize, boolean hasChecksum) {
  static final int MAGIC = 0xFD2FB528;
  static final FrameHeader NONE = new FrameHeader(0, 0, false, false);

  private static final int FIXED_BYTES = 5;

  /**
   * Parses the header at the buffer's position without consuming it. Returns null if the header is
   * incomplete.
   */
  static @Nullable FrameHeader peek(ByteBuffer input) {
    if (input.remaining() < FIXED_BYTES) {
      return null;
    }
    int start = input.position();
    int descriptor = input.get(start + Integer.BYTES) & 0xff;
    // The window size field is optional. If it is absent, the window size equals the content size.
    boolean hasWindow = (descriptor & 0x20) == 0;
    int dictionaryBytes = (1 << (descriptor & 3)) / 2;
    int sizeBytes = descriptor >>> 6 == 0 && hasWindow ? 0 : 1 << (descriptor >>> 6);
    int bytes = FIXED_BYTES + (hasWindow ? 1 : 0) + dictionaryBytes + sizeBytes;
    if (input.remaining() < bytes) {
      return null;
    }
    long windowBytes;
    if (hasWindow) {
      int window = input.get(start + FIXED_BYTES) & 0xff;
      windowBytes = (8L + (window & 7)) << (7 + (window >>> 3));
    } else {
      windowBytes =
          unsigned(input, start + bytes - sizeBytes, sizeBytes) + (sizeBytes == 2 ? 256 : 0);
    }
    return new FrameHeader(bytes, windowBytes, sizeBytes > 0, (descriptor & 4) != 0);
  }

  /** Reads an unsigned little-endian number of up to 8 bytes. */
  static long unsigned(ByteBuffer input, int index, int bytes) {
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      value |= (input.get(index + i) & 0xffL) << (8 * i);
    }
    return value;
  }
}
