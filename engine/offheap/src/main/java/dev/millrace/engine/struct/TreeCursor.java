package dev.millrace.engine.struct;

/**
 * A reusable position in a {@link Tree}: on an item, past the end, or before the start. The tree's
 * methods position the cursor, and modifying the tree invalidates the cursor.
 *
 * <p>Owned by: executor thread.
 */
public final class TreeCursor {
  private long leaf;
  private int index;
  private long rank;

  /** Creates an unpositioned cursor. */
  public TreeCursor() {
    clear();
  }

  /** Resets the cursor to unpositioned. */
  void clear() {
    leaf = 0;
    index = 0;
    rank = 0;
  }

  void set(long newLeaf, int newIndex, long newRank) {
    leaf = newLeaf;
    index = newIndex;
    rank = newRank;
  }

  /** Whether the cursor points at an item. */
  public boolean isOnItem() {
    return leaf != 0 && index >= 0 && index < TreeNode.count(leaf);
  }

  /** Returns the current item's sort prefix. Requires {@link #isOnItem()}. */
  public long prefix() {
    assert isOnItem() : "the cursor is on no slot";
    return TreeNode.prefix(TreeNode.leafSlot(leaf, index));
  }

  /** Returns the current item. Requires {@link #isOnItem()}. */
  public long item() {
    assert isOnItem() : "the cursor is on no slot";
    return TreeNode.item(TreeNode.leafSlot(leaf, index));
  }

  /** The zero-based rank; the tree's size when past the end, and -1 when before the start. */
  public long rank() {
    return rank;
  }

  /**
   * Moves to the next item. The cursor may start before the first item, and may end up past the
   * last.
   *
   * @return whether the cursor is on an item
   */
  public boolean next() {
    if (leaf == 0) {
      return false;
    }
    int count = TreeNode.count(leaf);
    if (index >= count) {
      return false;
    }
    index++;
    rank++;
    if (index < count) {
      return true;
    }
    long next = TreeNode.next(leaf);
    if (next == 0) {
      return false;
    }
    leaf = next;
    index = 0;
    return true;
  }

  /**
   * Moves to the previous item. The cursor may start past the last item, and may end up before the
   * first.
   *
   * @return whether the cursor is on an item
   */
  public boolean previous() {
    if (leaf == 0 || index < 0) {
      return false;
    }
    index--;
    rank--;
    if (index >= 0) {
      return true;
    }
    long previous = TreeNode.previous(leaf);
    if (previous == 0) {
      return false;
    }
    leaf = previous;
    index = TreeNode.count(previous) - 1;
    return true;
  }

  @Override
  public String toString() {
    return "TreeCursor{rank=" + rank + ", on=" + isOnItem() + "}";
  }
}
