package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.TreeCursor;

/**
 * A reusable bidirectional cursor over a sorted set, created by {@link SortedSetType#cursor} and
 * positioned by {@link SortedSetType#at}. Modifying the set invalidates the cursor until it is
 * positioned again.
 *
 * <p>Owned by: executor thread.
 */
public final class SortedSetCursor {
  private final ScoredPack pack;
  private final TreeCursor slot = new TreeCursor();
  private final Element member = new Element();
  private long lp;
  private int pos;

  SortedSetCursor(ScoredPack pack) {
    this.pack = pack;
  }

  /** Positions the cursor on a listpack member; position 0 means no member. */
  boolean onListpack(long listpack, int position) {
    lp = listpack;
    pos = position;
    return pos != 0;
  }

  /** Switches to tree mode and returns the tree cursor for the caller to position. */
  TreeCursor onTree() {
    lp = 0;
    return slot;
  }

  /** Moves to the next member; returns false if there is none. */
  public boolean next() {
    if (lp == 0) {
      return slot.next();
    }
    pos = ScoredPack.next(lp, pos);
    return pos != 0;
  }

  /** Moves to the previous member; returns false if there is none. */
  public boolean previous() {
    if (lp == 0) {
      return slot.previous();
    }
    int score = Listpack.previous(lp, pos);
    pos = score == 0 ? 0 : Listpack.previous(lp, score);
    return pos != 0;
  }

  /** Moves one member forward or backward. */
  public boolean step(boolean back) {
    return back ? previous() : next();
  }

  /** The current member, valid until the cursor moves. */
  public Element member() {
    if (lp == 0) {
      long item = slot.item();
      member.string(ScoredItem.address(item), ScoredItem.length(item));
    } else {
      Listpack.read(lp, pos, member);
    }
    return member;
  }

  public double score() {
    return lp == 0 ? ScoredItem.scoreAt(slot) : pack.score(lp, pos);
  }
}
