package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * A bidirectional cursor over a {@link Quicklist}, or over the standalone listpack of a small list.
 * It points at an element or past the end.
 *
 * <p>Modifying the list other than through the cursor invalidates it.
 *
 * <p>Owned by: executor thread.
 */
public final class QuicklistCursor {
  /** Sentinel position for a plain node's element; never a valid listpack position. */
  static final int PLAIN = 1;

  /** The current node, or 0 in a standalone listpack. */
  long node;

  /** The address of the listpack, or of a plain node's element. */
  long content;

  /**
   * The element's position in its listpack. It is {@link #PLAIN} if the node holds a single
   * oversized element, and 0 if the cursor is past the end.
   */
  int position;

  /**
   * Positions the cursor in a standalone listpack.
   *
   * @param index zero-based; negative values count from the end
   */
  public void open(long listpack, long index) {
    node = 0;
    content = listpack;
    position = Listpack.seek(listpack, index);
  }

  /**
   * Positions the cursor in a quicklist.
   *
   * @param index zero-based; negative values count from the end
   */
  public void open(Quicklist list, long index) {
    long left = index;
    if (left < 0) {
      left += list.length();
    }
    if (left < 0 || left >= list.length()) {
      node = 0;
      position = 0;
      return;
    }
    if (left < list.length() / 2) {
      long at = list.head;
      for (int count = QuicklistNode.count(at); left >= count; count = QuicklistNode.count(at)) {
        left -= count;
        at = QuicklistNode.next(at);
      }
      enter(at, left);
    } else {
      left -= list.length();
      long at = list.tail;
      for (int count = QuicklistNode.count(at); -left > count; count = QuicklistNode.count(at)) {
        left += count;
        at = QuicklistNode.previous(at);
      }
      enter(at, left);
    }
  }

  /** Moves to the element at {@code index} within a node, or past the end if the node is 0. */
  void enter(long at, long index) {
    node = at;
    if (at == 0) {
      position = 0;
      return;
    }
    content = QuicklistNode.content(at);
    position = QuicklistNode.isPlain(at) ? PLAIN : Listpack.seek(content, index);
  }

  /**
   * Keeps the cursor on the same element after its listpack has been converted into a one-node
   * quicklist.
   */
  public void movedInto(Quicklist list) {
    node = list.head;
    content = QuicklistNode.content(node);
  }

  /**
   * Removes the current element from a standalone listpack, and moves to the next one in the given
   * direction.
   */
  public void removeFromListpack(boolean forward) {
    Listpack.remove(content, position, 1);
    if (!forward) {
      position = Listpack.previous(content, position);
    } else if (position == Listpack.end(content)) {
      position = 0;
    }
  }

  /** Whether the cursor points at an element rather than past the end. */
  public boolean isOnElement() {
    return position != 0;
  }

  /**
   * Returns the current element's byte offset in the {@link Listpack}. Use this for a small list
   * that is stored as a single listpack.
   */
  public int position() {
    return position;
  }

  /** Reads the current element. */
  public void read(Element into) {
    if (position == PLAIN) {
      into.string(content, Math.toIntExact(QuicklistNode.plainBytes(node)));
    } else {
      Listpack.read(content, position, into);
    }
  }

  /** Moves to the next element, or past the end. */
  public void next() {
    position = position == PLAIN ? 0 : Listpack.next(content, position);
    if (position == 0 && node != 0) {
      enter(QuicklistNode.next(node), 0);
    }
  }

  /** Moves forward until the current element equals a string, or past the end. */
  public void advanceTo(long address, int length) {
    while (position != 0) {
      if (position != PLAIN) {
        position = Listpack.find(content, position, address, length, 0);
      } else if (QuicklistNode.plainBytes(node) != length
          || !Memory.equal(content, address, length)) {
        position = 0;
      }
      if (position != 0 || node == 0) {
        return;
      }
      enter(QuicklistNode.next(node), 0);
    }
  }

  /** Moves to the previous element, or off the start of the list. */
  public void previous() {
    position = position == PLAIN ? 0 : Listpack.previous(content, position);
    if (position == 0 && node != 0) {
      enter(QuicklistNode.previous(node), -1);
    }
  }

  /** Moves one element forward or backward. */
  public void move(boolean forward) {
    if (forward) {
      next();
    } else {
      previous();
    }
  }
}
