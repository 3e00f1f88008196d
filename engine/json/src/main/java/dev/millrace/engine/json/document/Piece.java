package dev.millrace.engine.json.document;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Staging;

/**
 * A large document is stored in chunks, called pieces. A piece holds only whole tokens, and never
 * separates a member name from its colon.
 *
 * <p>This class accesses a piece's row in the {@link Pieces} directory. The row summarizes the
 * piece, so that a search can skip the piece without reading it.
 *
 * <pre>
 *  0         8        12       14    16       20             24         28
 *  +---------+--------+--------+-----+--------+--------------+----------+--------+
 *  | address | length | change | low | commas | filter words | saved at | unused |
 *  +---------+--------+--------+-----+--------+--------------+----------+--------+
 * </pre>
 *
 * <p>Nesting depths are relative to the start of the piece. <i>Change</i> is the depth at the end,
 * and <i>low</i> is the lowest depth reached. <i>Commas</i> counts the commas at the lowest depth.
 * For the text {@code 1],2,[3}, change is 0, low is -1 and commas is 2.
 *
 * <p>A Bloom filter after the text holds the member names at the lowest depth. <i>Filter words</i>
 * is the filter's size in longs.
 *
 * <p><i>Saved at</i> is set while a running snapshot still needs the piece. It holds the position
 * that the piece had in the document when the snapshot began.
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

  /**
   * Writes a new piece's metadata to its row in the {@link Pieces} directory. Call this before
   * allocating memory for the piece's text.
   */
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
    Staging.copy(text, block, length(row));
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
