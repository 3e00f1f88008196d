package dev.millrace.engine.json.document;

import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.Staging;

/**
 * Splits text into pieces, and applies edits to a large document by replacing only the pieces that
 * they touch.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class PieceWriter implements AutoCloseable {
  /** The maximum piece size, exceeded only by a single long string. */
  static final int BYTES_MAX = 4096;

  /** A piece that shrinks below this size is merged with the next one. */
  private static final int BYTES_MIN = BYTES_MAX / 4;

  private final SlabAllocator memory;
  private final PieceWalks walks;
  private final Text run = new Text();

  /**
   * The rows that will replace a range of the directory: new pieces and any unchanged pieces
   * between them.
   */
  private final Text rows = new Text();

  // The directory rows of newly created pieces, and of the old pieces being replaced.
  private final Text created = new Text();
  private final Text replaced = new Text();

  /**
   * The hashes of the member names in one piece of a document. The array cannot overflow: a piece
   * has up to {@link #BYTES_MAX} bytes, and even the shortest member, {@code "":0,}, takes five.
   */
  private final long[] nameHashes = new long[BYTES_MAX / 4];

  /** The end of the token that {@link #addPiece} takes next. A long string is scanned only once. */
  private long nextEnd;

  PieceWriter(SlabAllocator memory, PieceWalks walks) {
    this.memory = memory;
    this.walks = walks;
  }

  /** Returns the directory of a new document with this text. */
  long create(long text, int length) {
    try {
      split(text, length);
      return splice(memory.allocateZeroed(Pieces.bytesFor(rows.length() / Piece.ROW_BYTES)), 0, 0);
    } finally {
      finish();
    }
  }

  /**
   * Applies edits to a large document. Call {@link Edits#resolve} first. Returns the address of the
   * document's {@link Pieces} directory, which may have been reallocated.
   */
  long edit(long directory, Edits edits) {
    int count = Pieces.count(directory);
    int first = -1;
    int index = 0;
    int start = 0;
    try {
      for (int edit = 0; edit < edits.count(); ) {
        for (; start + lengthOf(directory, index) <= edits.from(edit); index++) {
          rows.append(Pieces.row(directory, index), first < 0 ? 0 : Piece.ROW_BYTES);
          start += lengthOf(directory, index);
        }
        first = first < 0 ? index : first;
        int done = start;
        run.truncate(0);
        do {
          long row = Pieces.row(directory, index++);
          long origin = Piece.address(row) - start;
          start += Piece.length(row);
          for (; edit < edits.count() && edits.from(edit) < start; edit++) {
            run.append(origin + done, edits.from(edit) - (long) done);
            edits.copyText(edit, run);
            done = edits.to(edit);
          }
          run.append(origin + done, start - (long) done);
          done = Math.max(done, start);
          replaced.append(row, Piece.ROW_BYTES);
        } while (index < count
            && (done > start
                || (run.length() < BYTES_MIN && lengthOf(directory, index) <= BYTES_MAX)));
        split(run.address(), run.length());
      }
      return splice(directory, first, index);
    } finally {
      finish();
    }
  }

  private static int lengthOf(long directory, int index) {
    return Piece.length(Pieces.row(directory, index));
  }

  /** Splits text into pieces of about equal size, so that each has room for later edits. */
  private void split(long text, int length) {
    int parts = Math.ceilDiv(length, BYTES_MAX);
    long kept = text;
    nextEnd = tokenEnd(text, text + length);
    for (long at = text; at < text + length; ) {
      int size = parts == 1 ? length : Math.min(BYTES_MAX, length / parts + BYTES_MIN / 4);
      at = addPiece(at, text + length, size);
      kept = Staging.discardIfStaged(kept, at);
    }
  }

  /**
   * Adds a piece of at most {@code size} bytes, or a single longer token. Returns where the piece
   * ends.
   */
  private long addPiece(long from, long limit, int size) {
    int depth = 0;
    int low = 0;
    int commas = 0;
    int names = 0;
    long at = from;
    long end = nextEnd;
    while (at < limit && (end - from <= size || at == from)) {
      byte octet = Memory.getByte(at);
      if ((octet | 0x20) == '{') {
        depth++;
      } else if ((octet | 0x20) == '}' && --depth < low) {
        low = depth;
        commas = 0;
        names = 0;
      } else if (depth == low && octet == ',') {
        commas++;
      } else if (depth == low && Memory.getByte(end - 1) == ':') {
        nameHashes[names++] = Memory.hash(at, end - at);
      }
      at = end;
      end = tokenEnd(at, limit);
    }
    nextEnd = end;
    long row = rows.extend(Piece.ROW_BYTES);
    long createdRow = created.extend(Piece.ROW_BYTES);
    // Store a null address first, so that cleanup frees nothing if the allocation fails.
    Memory.putLong(createdRow, 0);
    Piece.describe(row, (int) (at - from), depth, low, commas, names);
    Piece.fill(row, memory.allocate(Piece.blockBytes(row)), from);
    Memory.copy(row, createdRow, Piece.ROW_BYTES);
    for (int i = 0; i < names; i++) {
      Piece.addName(row, nameHashes[i]);
    }
    return at;
  }

  /** Returns the end of a token. A member name and its colon count as one token. */
  private static long tokenEnd(long at, long limit) {
    if (at == limit) {
      return limit;
    }
    switch (Memory.getByte(at)) {
      case '"' -> {
        long end = Strings.end(at, limit);
        return end < limit && Memory.getByte(end) == ':' ? end + 1 : end;
      }
      case 't', 'n' -> {
        return at + "true".length();
      }
      case 'f' -> {
        return at + "false".length();
      }
      case '{', '}', '[', ']', ',' -> {
        return at + 1;
      }
      default -> {
        return Numbers.end(at, limit);
      }
    }
  }

  /** Replaces the directory rows {@code [from, to)} with {@link #rows}. */
  private long splice(long old, int from, int to) {
    int added = rows.length() / Piece.ROW_BYTES;
    int tail = Pieces.count(old) - to;
    long needed = Pieces.bytesFor(from + added + tail);
    // This reallocation is the last step that can fail.
    long directory =
        memory.usableBytes(old) >= needed ? old : memory.reallocate(old, needed + needed / 8);
    walks.moved(old, directory);
    walks.aboutToSplice(directory, from, to, added);
    for (int at = 0; at < replaced.length(); at += Piece.ROW_BYTES) {
      long row = replaced.address() + at;
      walks.aboutToFree(directory, row);
      Pieces.account(directory, -Piece.length(row), -memory.accountedBytesOf(Piece.address(row)));
      memory.free(Piece.address(row));
    }
    for (int at = 0; at < created.length(); at += Piece.ROW_BYTES) {
      long row = created.address() + at;
      Pieces.account(directory, Piece.length(row), memory.accountedBytesOf(Piece.address(row)));
    }
    created.truncate(0);
    if (tail > 0 && from + added != to) {
      Memory.copy(
          Pieces.row(directory, to),
          Pieces.row(directory, from + added),
          (long) tail * Piece.ROW_BYTES);
    }
    if (added > 0) {
      Memory.copy(rows.address(), Pieces.row(directory, from), rows.length());
    }
    Pieces.count(directory, from + added + tail);
    return directory;
  }

  /**
   * Clears the work buffers. If the edit ran out of memory, also frees the pieces that it created.
   */
  private void finish() {
    for (int at = 0; at < created.length(); at += Piece.ROW_BYTES) {
      long block = Piece.address(created.address() + at);
      if (block != 0) {
        memory.free(block);
      }
    }
    run.clear();
    rows.clear();
    created.clear();
    replaced.clear();
  }

  @Override
  public void close() {
    run.close();
    rows.close();
    created.close();
    replaced.close();
  }
}
