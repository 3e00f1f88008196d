package dev.millrace.engine.memory;

import static dev.millrace.engine.memory.Memory.rawLong;
import static dev.millrace.engine.memory.Memory.rawPutLong;

/**
 * An intrusive doubly linked list of off-heap nodes. Each node has two longs at a fixed offset:
 * previous at +0 and next at +8. Address 0 terminates the list.
 *
 * <p>Owned by: the thread of its allocator.
 */
final class Chain {
  private static final int NEXT = 8;

  private final int links;
  private long first;

  /**
   * Creates an empty list.
   *
   * @param links offset of the two links within each node
   */
  Chain(int links) {
    this.links = links;
  }

  /** The most recently added node, or 0 if the list is empty. */
  long first() {
    return first;
  }

  long after(long node) {
    return rawLong(node + links + NEXT);
  }

  boolean holdsOthersThan(long node) {
    return first != node || after(node) != 0;
  }

  void add(long node) {
    rawPutLong(node + links, 0);
    rawPutLong(node + links + NEXT, first);
    if (first != 0) {
      rawPutLong(first + links, node);
    }
    first = node;
  }

  void remove(long node) {
    long previous = rawLong(node + links);
    long next = after(node);
    if (previous == 0) {
      first = next;
    } else {
      rawPutLong(previous + links + NEXT, next);
    }
    if (next != 0) {
      rawPutLong(next + links, previous);
    }
  }

  /** Updates the neighbours' links after a node has moved to address {@code to}. */
  void moved(long to) {
    long previous = rawLong(to + links);
    long next = after(to);
    if (previous == 0) {
      first = to;
    } else {
      rawPutLong(previous + links + NEXT, to);
    }
    if (next != 0) {
      rawPutLong(next + links, to);
    }
  }

  /** Empties the list without accessing its nodes. */
  void clear() {
    first = 0;
  }
}
