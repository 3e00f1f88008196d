package dev.millrace.engine.json.document;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.Memory;

/**
 * The directory of a large document: one block with a header and the {@link Piece} rows in order.
 *
 * <pre>
 *  0       4             8              16
 *  +-------+-------------+--------------+------+------+--
 *  | count | text length | piece memory | row  | row  | …
 *  +-------+-------------+--------------+------+------+--
 * </pre>
 */
final class Pieces {
  private static final int TEXT_LENGTH = 4;
  private static final int PIECE_MEMORY = 8;
  private static final int HEADER_BYTES = 16;

  private Pieces() {}

  /** Returns the directory address of a document that is stored outside its keyspace entry. */
  static long of(long entry) {
    return Memory.getLong(Entry.inlineAddress(entry));
  }

  static long bytesFor(int rows) {
    return HEADER_BYTES + (long) rows * Piece.ROW_BYTES;
  }

  static int count(long directory) {
    return Memory.getInt(directory);
  }

  static void count(long directory, int rows) {
    Memory.putInt(directory, rows);
  }

  static int textLength(long directory) {
    return Memory.getInt(directory + TEXT_LENGTH);
  }

  /** The memory used by all pieces in bytes, as counted by the allocator. */
  static long pieceMemory(long directory) {
    return Memory.getLong(directory + PIECE_MEMORY);
  }

  static long row(long directory, int index) {
    return directory + bytesFor(index);
  }

  /** Adds to the totals in the header. */
  static void account(long directory, int textBytes, long memoryBytes) {
    Memory.putInt(directory + TEXT_LENGTH, textLength(directory) + textBytes);
    Memory.putLong(directory + PIECE_MEMORY, pieceMemory(directory) + memoryBytes);
  }
}
