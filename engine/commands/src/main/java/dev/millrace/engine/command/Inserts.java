package dev.millrace.engine.command;

import dev.millrace.engine.memory.Longs;

/**
 * The long arguments that {@link Effects} leaves in their requests, and where they belong in its
 * encoded commands. They are added and taken in the order of the stream.
 *
 * <p>Owned by: executor thread.
 */
final class Inserts implements AutoCloseable {
  // The words of one insert.
  private static final int COMMAND = 0;
  private static final int POSITION = 1;
  private static final int ADDRESS = 2;
  private static final int BYTES = 3;
  private static final int WORDS = 4;

  /** An insert, and the encoded bytes before and after it. */
  private static final int PIECE_WORDS_MAX = 6;

  private final Longs words = new Longs();
  private final Longs pieces = new Longs();
  private long next;

  /** Notes that a range of memory belongs at a position of an encoded command. */
  void add(long command, long position, long address, long bytes) {
    // Reserve the room for its pieces now, because a flush must not fail halfway.
    for (int i = 0; i < PIECE_WORDS_MAX; i++) {
      pieces.add(0);
    }
    // Only the first can fail for lack of memory, because the capacity is a multiple of WORDS.
    words.add(command);
    words.add(position);
    words.add(address);
    words.add(bytes);
  }

  /** Drops the inserts of the commands from this index on. */
  void truncate(long command) {
    while (words.size() > 0 && words.get(words.size() - WORDS + COMMAND) >= command) {
      words.truncate(words.size() - WORDS);
    }
  }

  /** Whether the next insert belongs to this command. */
  boolean isNextIn(long command) {
    return next < words.size() && words.get(next + COMMAND) == command;
  }

  /** Returns the whole command as pairs of an address and a length, valid until the next call. */
  Longs takePieces(long command, long encoded, long encodedBytes) {
    pieces.truncate(0);
    long done = 0;
    for (; isNextIn(command); next += WORDS) {
      long position = words.get(next + POSITION);
      addPiece(encoded + done, position - done);
      addPiece(words.get(next + ADDRESS), words.get(next + BYTES));
      done = position;
    }
    addPiece(encoded + done, encodedBytes - done);
    return pieces;
  }

  private void addPiece(long address, long bytes) {
    if (bytes > 0) {
      pieces.add(address);
      pieces.add(bytes);
    }
  }

  void clear() {
    words.clear();
    pieces.clear();
    next = 0;
  }

  @Override
  public void close() {
    words.close();
    pieces.close();
  }
}
