package dev.millrace.engine.json.document;

import dev.millrace.engine.memory.Memory;

/**
 * Accesses the directory row that describes one piece (chunk) of a large document. A piece holds
 * only whole tokens, and never separates a member name from its colon. The row lets a search skip
 * the piece without reading it.
 *
 * <pre>
 *  0         8        12       14    16       20             24         28
 *  +---------+--------+--------+-----+--------+--------------+----------+--------+
 *  | address | length | change | low | commas | filter words | saved at | unused |
 *  +---------+--------+--------+-----+--------+--------------+----------+--------+
 * </pre>
 *
 * <p><i>Change</i> is the nesting depth at the end of the piece, and <i>low</i> is the lowest depth
 * within it. Both are relative to the depth at its start. <i>Commas</i> counts the commas at the
 * lowest depth. The member names at that depth are in a Bloom filter, stored after the text.
 * <i>Saved at</i> is the piece's position when the running snapshot began, if that snapshot still
 * needs the piece.
 */
final class Piece {
  static final int ROW_BYTES = 32;
  static final int NOT_NEEDED = -1;

  private static final int LENGTH = 8;
  private static final int CHANGE = 12;
  private static final int LOW = 14;
  private static final int COMMAS = 16;
  private static final int FILTER_WORDS = 20;
  private static final int SAVED_AT = 24;

  /** Sizes the Bloom filter of member names for about one false positive per 500 pieces. */
  private static final int NAMES_PER_WORD = 3;

  private static final int BITS_PER_NAME = 5;

  private Piece() {}

  static long address(long row) {
    return Memory.getLong(row);
  }

  static int length(long row) {
    return Memory.getInt(row + LENGTH);
  }

  static int change(long row) {
    return Memory.getShort(row + CHANGE);
  }

  static int low(long row) {
    return Memory.getShort(row + LOW);
  }

  static int commas(long row) {
    return Memory.getInt(row + COMMAS);
  }

  static int savedAt(long row) {
    return Memory.getInt(row + SAVED_AT);
  }

  static void savedAt(long row, int position) {
    Memory.putInt(row + SAVED_AT, position);
  }

  static long blockBytes(long row) {
    return length(row) + (long) Memory.getInt(row + FILTER_WORDS) * Long.BYTES;
  }

  /** Fills in a new piece's directory row, before its memory is allocated. */
  static void describe(long row, int length, int change, int low, int commas, int names) {
    Memory.putInt(row + LENGTH, length);
    Memory.putShort(row + CHANGE, (short) change);
    Memory.putShort(row + LOW, (short) low);
    Memory.putInt(row + COMMAS, commas);
    Memory.putInt(row + FILTER_WORDS, Math.ceilDiv(names, NAMES_PER_WORD));
    savedAt(row, NOT_NEEDED);
  }

  /**
   * Fills a memory block of size {@link #blockBytes} with the piece's text and an empty Bloom
   * filter.
   */
  static void fill(long row, long block, long text) {
    Memory.putLong(row, block);
    Memory.copy(text, block, length(row));
    Memory.fill(block + length(row), blockBytes(row) - length(row), (byte) 0);
  }

  static void addName(long row, long hash) {
    long word = word(row, hash);
    Memory.putLong(word, Memory.getLong(word) | bits(hash));
  }

  static boolean mayHaveName(long row, long hash) {
    return Memory.getInt(row + FILTER_WORDS) > 0
        && (~Memory.getLong(word(row, hash)) & bits(hash)) == 0;
  }

  private static long word(long row, long hash) {
    long index = (hash >>> Integer.SIZE) * Memory.getInt(row + FILTER_WORDS) >>> Integer.SIZE;
    return address(row) + length(row) + index * Long.BYTES;
  }

  private static long bits(long hash) {
    long bits = 0;
    for (int i = 0; i < BITS_PER_NAME; i++) {
      bits |= 1L << (hash >>> 6 * i);
    }
    return bits;
  }
}
