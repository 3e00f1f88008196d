package dev.millrace.engine.snapshot;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Compresses a string to the raw LZF that {@link LzfDecoder} reads, one block at a time. References
 * never cross blocks, so the concatenated results form a valid LZF string.
 *
 * <p>Repetitions are found by a hash of four bytes. LZF also allows three, but such a reference
 * saves nothing if it splits a literal run. The result depends only on the block, not on earlier
 * ones.
 *
 * <p>Owned by: one thread.
 */
final class LzfEncoder {
  /** The longest block. */
  static final int BLOCK_BYTES = 0xffff;

  private static final int LITERAL_RUN_MAX = 32;
  private static final int SHORT_RUN_MAX = 2 * Long.BYTES;
  private static final int DISTANCE_MAX = 8192;
  private static final int MATCH_MIN = Integer.BYTES;
  private static final int MATCH_MAX = 264;

  /** A reference stores its length minus two, in a further byte from this value on. */
  private static final int LONG_LENGTH = 7;

  private static final int HASH_BITS = 13;
  private static final int HASH_MULTIPLIER = 0x9e3779b1;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] packed =
      new byte[BLOCK_BYTES + BLOCK_BYTES / LITERAL_RUN_MAX + SHORT_RUN_MAX];

  // The last position of each hash, plus the origin of its block. Each block gets a new origin, so
  // that the positions of earlier ones are out of reach and the table rarely needs to be cleared.
  private final int[] seen = new int[1 << HASH_BITS];
  private int nextOrigin = DISTANCE_MAX + 1;

  /** The output buffer, which begins with the last result. */
  byte[] packed() {
    return packed;
  }

  /**
   * Compresses the first {@code length} bytes of {@code block}, and returns the size of the result.
   * Incompressible input grows by 1/32, rounded up.
   */
  int pack(byte[] block, int length) {
    int origin = newOrigin(length);
    int size = 0;
    int literalsFrom = 0;
    int at = 0;
    while (at <= length - MATCH_MIN) {
      int word = (int) INT.get(block, at);
      int slot = (word * HASH_MULTIPLIER) >>> (Integer.SIZE - HASH_BITS);
      int distance = origin + at - seen[slot];
      seen[slot] = origin + at;
      // One branch for both tests, because the CPU can predict neither.
      int tooFar = (DISTANCE_MAX - distance) >> 31;
      if ((tooFar | (word ^ (int) INT.get(block, (at - distance) & ~tooFar))) != 0) {
        at++;
        continue;
      }
      int match = matchLength(block, at, distance, Math.min(MATCH_MAX, length - at));
      size = putReference(putLiterals(size, block, literalsFrom, at), distance, match);
      at += match;
      literalsFrom = at;
    }
    return putLiterals(size, block, literalsFrom, length);
  }

  /** Like {@link #pack}, without looking for repetitions. */
  int packAsLiterals(byte[] block, int length) {
    return putLiterals(0, block, 0, length);
  }

  /** The size of the result of {@link #packAsLiterals}. */
  static int literalBytes(int length) {
    return length + Math.ceilDiv(length, LITERAL_RUN_MAX);
  }

  private int newOrigin(int length) {
    if (nextOrigin > Integer.MAX_VALUE / 2) {
      Arrays.fill(seen, 0);
      nextOrigin = DISTANCE_MAX + 1;
    }
    int origin = nextOrigin;
    nextOrigin += length + DISTANCE_MAX;
    return origin;
  }

  private static int matchLength(byte[] block, int at, int distance, int limit) {
    int match = MATCH_MIN;
    for (; match <= limit - Long.BYTES; match += Long.BYTES) {
      long difference =
          (long) LONG.get(block, at + match) ^ (long) LONG.get(block, at + match - distance);
      if (difference != 0) {
        return match + (Long.numberOfTrailingZeros(difference) >>> 3);
      }
    }
    while (match < limit && block[at + match] == block[at + match - distance]) {
      match++;
    }
    return match;
  }

  /** Appends {@code block[from, end)} to a result of {@code size} bytes; returns the new size. */
  private int putLiterals(int size, byte[] block, int from, int end) {
    int count = end - from;
    if (count <= SHORT_RUN_MAX && from <= block.length - SHORT_RUN_MAX) {
      // Most runs are short or empty, so a copy of fixed length avoids unpredictable branches.
      packed[size] = (byte) (count - 1);
      LONG.set(packed, size + 1, (long) LONG.get(block, from));
      LONG.set(packed, size + 1 + Long.BYTES, (long) LONG.get(block, from + Long.BYTES));
      return size + count + Math.min(count, 1);
    }
    int to = size;
    for (int at = from; at < end; at += LITERAL_RUN_MAX) {
      int run = Math.min(LITERAL_RUN_MAX, end - at);
      packed[to++] = (byte) (run - 1);
      System.arraycopy(block, at, packed, to, run);
      to += run;
    }
    return to;
  }

  private int putReference(int size, int distance, int match) {
    int back = distance - 1;
    int length = match - 2;
    int to = size;
    packed[to++] = (byte) (Math.min(length, LONG_LENGTH) << 5 | back >>> 8);
    if (length >= LONG_LENGTH) {
      packed[to++] = (byte) (length - LONG_LENGTH);
    }
    packed[to++] = (byte) back;
    return to;
  }
}
