package dev.millrace.engine.json.document;

import dev.millrace.backlog.Check;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.SliceSink;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the large documents that a snapshot is saving incrementally. Each {@link Piece} that
 * existed when the snapshot began is written exactly once. Normally that happens when the snapshot
 * reaches the piece. If an edit is about to replace the piece, it is written early.
 *
 * <p>Owned by: executor thread.
 */
final class PieceWalks {
  private final List<PieceWalk> walks = new ArrayList<>();

  /**
   * Starts saving a large document. Reserves space for its text in the RDB, and returns a {@link
   * Walk} that fills that space piece by piece.
   */
  Walk start(long directory, SliceSink to) {
    Check.that(!isWalked(directory), "a document is saved by one snapshot at a time");
    int position = 0;
    for (int i = 0; i < Pieces.count(directory); i++) {
      long row = Pieces.row(directory, i);
      Piece.savedAt(row, position);
      position += Piece.length(row);
    }
    to.beginString(position);
    walks.add(new PieceWalk(directory, to));
    return walks.getLast();
  }

  boolean isWalked(long directory) {
    return find(directory) != null;
  }

  void moved(long from, long to) {
    PieceWalk walk = find(from);
    if (walk != null) {
      walk.directory = to;
    }
  }

  /**
   * Call before replacing the pieces {@code [from, to)} of a document. If a snapshot is saving that
   * document, this adjusts the index of the next piece to save.
   *
   * @param added the number of replacement pieces
   */
  void aboutToSplice(long directory, int from, int to, int added) {
    PieceWalk walk = find(directory);
    if (walk != null) {
      walk.next = walk.next >= to ? walk.next + added - (to - from) : Math.min(walk.next, from);
    }
  }

  void aboutToFree(long directory, long row) {
    PieceWalk walk = find(directory);
    if (walk != null) {
      walk.emit(row);
    }
  }

  private @Nullable PieceWalk find(long directory) {
    for (int i = 0; i < walks.size(); i++) {
      if (walks.get(i).directory == directory) {
        return walks.get(i);
      }
    }
    return null;
  }

  private final class PieceWalk implements Walk {
    private final SliceSink sink;
    private final int gap;
    private long directory;
    private int next;

    PieceWalk(long directory, SliceSink sink) {
      this.directory = directory;
      this.sink = sink;
      this.gap = sink.leaveGap();
    }

    @Override
    public boolean advance(int effort) {
      for (int i = 0; i < effort && next < Pieces.count(directory); i++) {
        emit(Pieces.row(directory, next++));
      }
      boolean more = next < Pieces.count(directory);
      if (!more) {
        cancel();
      }
      return more;
    }

    void emit(long row) {
      int position = Piece.savedAt(row);
      if (position != Piece.NOT_NEEDED) {
        sink.atRange(gap, position, position + (long) Piece.length(row));
        sink.stringBytes(Piece.address(row), Piece.length(row));
        Piece.savedAt(row, Piece.NOT_NEEDED);
      }
    }

    @Override
    public void cancel() {
      walks.remove(this);
    }
  }
}
