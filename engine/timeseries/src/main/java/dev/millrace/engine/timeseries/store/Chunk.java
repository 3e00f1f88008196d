package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Memory;

/**
 * The header of a run of samples in time order. The samples lie in a second block, which grows on
 * demand up to the chunk's capacity.
 *
 * <pre>
 *  0 first time    8 first value   16 last time   24 last value   32 last time step   40 data
 * 48 count (4)    52 bits used (4)   56 capacity in bytes (4)   60 window (2)   62 encoding (1)
 * 64 bookmark: time   72 value   80 time step   88 samples (4)   92 bits (4)   96 window (2)
 * </pre>
 *
 * <p>Uncompressed data is an array of {@link Samples}. Compressed data is a Gorilla bit stream,
 * lowest bit first, that starts with the second sample:
 *
 * <ul>
 *   <li>Time: up to six 1 bits, ended by a 0 unless there are six. Their number selects the width
 *       of the change of the time step.
 *   <li>Value, XORed with the previous one: 0 if equal; 1, 0 and the bits within the last window;
 *       or 1, 1, five bits of leading zeros, six of length minus one, and the bits.
 * </ul>
 *
 * <p>The window is the number of leading zeros × 256 + the number of trailing zeros. Unused bits of
 * the last used word are zero.
 *
 * <p>The bookmark is the state of a {@link ChunkReader} just before the last edit. Late samples
 * mostly arrive in time order, so the next edit need not decode the chunk from its start. It is
 * always true, because no edit changes what lies before it. It is not saved.
 */
public final class Chunk {
  static final int FIRST_TIME = 0;
  static final int FIRST_VALUE = 8;
  static final int LAST_TIME = 16;
  static final int LAST_VALUE = 24;
  static final int STEP = 32;
  static final int DATA = 40;
  static final int COUNT = 48;
  static final int BITS = 52;
  static final int CAPACITY = 56;
  static final int WINDOW = 60;
  static final int ENCODING = 62;
  static final int BOOKMARK_TIME = 64;
  static final int BOOKMARK_VALUE = 72;
  static final int BOOKMARK_STEP = 80;
  static final int BOOKMARK_INDEX = 88;
  static final int BOOKMARK_POSITION = 92;
  static final int BOOKMARK_WINDOW = 96;
  static final int BYTES = 104;

  static final int NO_WINDOW = 32 << 8 | 32;
  static final int TIME_CLASS_MAX = 6;

  /** The widths 0, 5, 8, 11, 15, 32 and 64, one per byte. */
  private static final long TIME_WIDTHS = 0x40_20_0f_0b_08_05_00L;

  private Chunk() {}

  static int timeWidth(int timeClass) {
    return (int) (TIME_WIDTHS >>> (timeClass << 3)) & 0xff;
  }

  /** The size of the whole words that hold this many bits. */
  static int bytesFor(int bits) {
    return (bits + 63) >>> 6 << 3;
  }

  public static long firstTime(long chunk) {
    return Memory.getLong(chunk + FIRST_TIME);
  }

  public static long lastTime(long chunk) {
    return Memory.getLong(chunk + LAST_TIME);
  }

  public static int count(long chunk) {
    return Memory.getInt(chunk + COUNT);
  }

  public static int capacity(long chunk) {
    return Memory.getInt(chunk + CAPACITY);
  }

  static long data(long chunk) {
    return Memory.getLong(chunk + DATA);
  }

  static int bits(long chunk) {
    return Memory.getInt(chunk + BITS);
  }

  static int window(long chunk) {
    return Memory.getShort(chunk + WINDOW);
  }

  static boolean isCompressed(long chunk) {
    return Memory.getByte(chunk + ENCODING) == Encoding.COMPRESSED.code;
  }
}
