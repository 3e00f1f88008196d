package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Memory;

/**
 * Accessors for a {@link Quicklist} node. A node is one allocation. It holds either a listpack or a
 * single oversized ("plain") element.
 *
 * <pre>
 *   0          8        16     20     24
 *   | previous | next   | kind | mark | gap   | listpack | spare |
 *                       | kind | mark | the element              |
 *
 *   mark   the node's state in a {@link QuicklistWalk}
 *   kind   the plain element's length, or (-1 - gap) for a listpack
 *   gap    free space before the listpack, so that prepending moves no elements
 * </pre>
 *
 * <p>The methods are static and take the node's address. Owned by: executor thread.
 */
final class QuicklistNode {
  static final int HEADER_BYTES = 24;

  private static final int NEXT = 8;
  private static final int KIND = 16;
  private static final int MARK = 20;
  private static final int PACKED = -1;

  private QuicklistNode() {}

  static long previous(long node) {
    return Memory.getLong(node);
  }

  static void previous(long node, long value) {
    Memory.putLong(node, value);
  }

  static long next(long node) {
    return Memory.getLong(node + NEXT);
  }

  static void next(long node, long value) {
    Memory.putLong(node + NEXT, value);
  }

  static int mark(long node) {
    return Memory.getInt(node + MARK);
  }

  static void mark(long node, int value) {
    Memory.putInt(node + MARK, value);
  }

  /** Whether the node holds a single oversized element instead of a listpack. */
  static boolean isPlain(long node) {
    return Memory.getInt(node + KIND) >= 0;
  }

  /** Length of the one element of a plain node. */
  static long plainBytes(long node) {
    return Memory.getInt(node + KIND);
  }

  static void setPlain(long node, long bytes) {
    Memory.putInt(node + KIND, Math.toIntExact(bytes));
  }

  /** Marks the node as holding a listpack with no leading gap. */
  static void setPacked(long node) {
    Memory.putInt(node + KIND, PACKED);
  }

  /** The free space before the listpack; 0 for a plain node. */
  static long gap(long node) {
    return Math.max(0, PACKED - Memory.getInt(node + KIND));
  }

  /**
   * Moves the listpack within the node, to leave the given number of free bytes in front of the
   * listpack.
   */
  static void gap(long node, long bytes) {
    long from = content(node);
    Memory.putInt(node + KIND, Math.toIntExact(PACKED - bytes));
    if (content(node) != from) {
      Memory.copy(from, content(node), Listpack.bytes(from));
    }
  }

  /**
   * Records the listpack's new start address. A prepend moves the start down, into the free space
   * before the listpack.
   */
  static void setListpackStart(long node, long listpack) {
    Memory.putInt(node + KIND, Math.toIntExact(PACKED - (listpack - node - HEADER_BYTES)));
  }

  /** The address of the listpack or plain element. */
  static long content(long node) {
    return node + HEADER_BYTES + gap(node);
  }

  /** How many elements the node holds. */
  static int count(long node) {
    return isPlain(node) ? 1 : Listpack.count(content(node));
  }

  /** Returns the size of the node's listpack or plain element, without spare capacity. */
  static long contentBytes(long node) {
    return isPlain(node) ? plainBytes(node) : Listpack.bytes(content(node));
  }
}
