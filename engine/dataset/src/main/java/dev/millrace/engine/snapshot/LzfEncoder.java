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
 * saves nothing if it splits a literal run. Only every second position is looked up, and a match is
 * extended backwards. The result depends only on the block, not on earlier ones.
 *
 * <p>Owned by: one thread.
 */
final class LzfEncoder {
  /** The longest block. With the header of {@link PackedBlocks}, four of them fill a page. */
  static final int BLOCK_BYTES = 0xfffc;

  private static final int LITERAL_RUN_MAX = 32;
  private static final int SHORT_RUN_MAX = 2 * Long.BYTES;
  private static final int DISTANCE_MAX = 8192;
  private static final int MATCH_MIN = Integer.BYTES;
  private static final int MATCH_MAX = 264;

  /** A reference stores its length minus two, in a further byte from this value on. */
  private static final int LONG_LENGTH = 7;

  private static final int HASH_BITS_MIN = 8;
  private static final int HASH_BITS_MAX = 12;
  private static final int HASH_MULTIPLIER = 0x9e3779b1;

  /**
   * The step grows by one for each 64 bytes without a match, so noise costs little. After 8 KB it
   * is short again, so that what follows the noise is still compressed.
   */
  private static final int STEP_SHIFT = 6;

  private static final int STEP_MASK = 127;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] packed =
      new byte[BLOCK_BYTES + BLOCK_BYTES / LITERAL_RUN_MAX + SHORT_RUN_MAX];

  /** The last position of each hash. A short block uses only the beginning. */
  private final char[] seen = new char[1 << HASH_BITS_MAX];

  /** The output buffer, which begins with the last result. */
  byte[] packed() {
    return packed;
  }

  /**
   * Compresses the first {@code length} bytes of {@code block}, and returns the size of the result.
   * If nothing repeats, that size is {@link #literalBytes}, and no result is written.
   */
  int pack(byte[] block, int length) {
    int shift = clearTableFor(length);
    int size = 0;
    int literalsFrom = 0;
    int at = 1;
    while (at < length - MATCH_MIN) {
      int word = (int) INT.get(block, at);
      int slot = slotOf(word, shift);
      int earlier = seen[slot];
      seen[slot] = (char) at;
      seen[slotOf((int) INT.get(block, at + 1), shift)] = (char) (at + 1);
      int distance = at - earlier;
      if ((int) INT.get(block, earlier) != word || distance > DISTANCE_MAX) {
        at += 2 + ((at - literalsFrom) >> STEP_SHIFT & STEP_MASK);
        continue;
      }
      int before = Math.min(at - literalsFrom, matchBefore(block, at, earlier));
      int after = matchLength(block, at, distance, Math.min(MATCH_MAX - before, length - at));
      size = putLiterals(size, block, literalsFrom, at - before);
      size = putReference(size, distance, before + after);
      at += after;
      literalsFrom = at;
    }
    return size == 0 ? literalBytes(length) : putLiterals(size, block, literalsFrom, length);
  }

  /** Like {@link #pack}, without looking for repetitions. */
  int packAsLiterals(byte[] block, int length) {
    return putLiterals(0, block, 0, length);
  }

  /** The size of the result of {@link #packAsLiterals}. */
  static int literalBytes(int length) {
    return length + Math.ceilDiv(length, LITERAL_RUN_MAX);
  }

  /** Returns the shift that makes a hash fit the part of the table that this length uses. */
  private int clearTableFor(int length) {
    int shift =
        Math.clamp(
            Integer.numberOfLeadingZeros(length),
            Integer.SIZE - HASH_BITS_MAX,
            Integer.SIZE - HASH_BITS_MIN);
    Arrays.fill(seen, 0, 1 << (Integer.SIZE - shift), (char) 0);
    return shift;
  }

  private static int slotOf(int word, int shift) {
    return (word * HASH_MULTIPLIER) >>> shift;
  }

  /** How many of the eight bytes before two positions are equal, counted from the last. */
  private static int matchBefore(byte[] block, int at, int earlier) {
    if (earlier < Long.BYTES) {
      return 0;
    }
    long difference =
        (long) LONG.get(block, at - Long.BYTES) ^ (long) LONG.get(block, earlier - Long.BYTES);
    return Long.numberOfLeadingZeros(difference) >>> 3;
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
    // Without a branch, because the CPU cannot predict which form a reference has.
    int extra = (LONG_LENGTH - 1 - length) >>> 31;
    packed[size] = (byte) (Math.min(length, LONG_LENGTH) << 5 | back >>> 8);
    packed[size + 1] = (byte) (length - LONG_LENGTH);
    packed[size + 1 + extra] = (byte) back;
    return size + 2 + extra;
  }
}
