package dev.millrace.engine.struct;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * A linked list of nodes, each holding a bounded listpack or one oversized element. Push and pop at
 * either end are O(1). An index lookup walks the nodes from the nearer end, and a change in the
 * middle moves at most one node's bytes.
 *
 * <p>{@link #limits} sets the node size as {@code list-max-listpack-size} does. End nodes are
 * over-allocated, half-empty nodes are shrunk, and small neighbours are merged after removals in
 * the middle.
 *
 * <p>This is a flyweight: each list is stored off-heap in {@link #STATE_BYTES}. Call {@link #load},
 * modify the list, then {@link #store}. String arguments must not point into the list.
 *
 * <p>Owned by: executor thread.
 */
public final class Quicklist extends QuicklistChain {
  /** Size of the off-heap state block that {@link #store} writes. */
  public static final int STATE_BYTES = 48;

  static final int HEAD = 0;
  static final int TAIL = 8;
  static final int LENGTH = 16;
  static final int NODES = 24;
  static final int BOOKMARK = 32;
  static final int WALK = 40;

  /** Maximum node sizes, including the header, for {@code list-max-listpack-size} -1 to -5. */
  private static final int[] NODE_BYTES = {4096, 8192, 16384, 32768, 65536};

  /**
   * A positive {@code list-max-listpack-size} limits only a node's element count. This constant
   * then limits the node's size in bytes.
   */
  private static final int COUNTED_NODE_BYTES = 8192;

  private static final int NODE_COUNT_MAX = Short.MAX_VALUE;

  private final QuicklistWalks walks;

  /** Maximum listpack size per node. */
  private int nodeBytes;

  private int nodeCount;

  private long length;
  // Results of seek(): the node, the node's index in the list, and the element's index in the node.
  private long soughtNode;
  private long soughtOrdinal;
  private int soughtIndex;

  /** Creates a reusable accessor for off-heap lists, without support for snapshots. */
  public Quicklist(SlabAllocator memory) {
    this(memory, new QuicklistWalks());
  }

  /** Creates a flyweight that is not yet bound to a list. */
  public Quicklist(SlabAllocator memory, QuicklistWalks walks) {
    super(memory);
    this.walks = walks;
    limits(-2);
  }

  /**
   * Sets the maximum node size.
   *
   * @param maxListpackSize -1 to -5 for 4, 8, 16, 32 or 64 KiB; if positive, an element count
   */
  public void limits(long maxListpackSize) {
    if (maxListpackSize < 0) {
      // Subtract the header, so that a full node exactly fits an allocator size class.
      int step = (int) Math.min(-maxListpackSize, NODE_BYTES.length);
      nodeBytes = NODE_BYTES[step - 1] - QuicklistNode.HEADER_BYTES;
      nodeCount = NODE_COUNT_MAX;
    } else {
      nodeBytes = COUNTED_NODE_BYTES - QuicklistNode.HEADER_BYTES;
      nodeCount = Math.clamp(maxListpackSize, 1, NODE_COUNT_MAX);
    }
  }

  /** Whether a listpack with this size and element count fits in one node. */
  public boolean allows(long listpackBytes, long count) {
    return listpackBytes <= nodeBytes && count <= nodeCount;
  }

  // Whole-list operations

  /** Binds this object to a new empty list. */
  public void create() {
    head = 0;
    tail = 0;
    length = 0;
    nodes = 0;
    bookmark = 0;
    walk = null;
  }

  /** Binds this object to the list stored at {@code state}. */
  public void load(long state) {
    head = Memory.getLong(state + HEAD);
    tail = Memory.getLong(state + TAIL);
    length = Memory.getLong(state + LENGTH);
    nodes = Memory.getLong(state + NODES);
    bookmark = Memory.getLong(state + BOOKMARK);
    walk = walks.of(state);
  }

  /** Saves the list's state to a block of {@link #STATE_BYTES}. */
  public void store(long state) {
    Memory.putLong(state + HEAD, head);
    Memory.putLong(state + TAIL, tail);
    Memory.putLong(state + LENGTH, length);
    Memory.putLong(state + NODES, nodes);
    Memory.putLong(state + BOOKMARK, bookmark);
    Memory.putLong(state + WALK, walkVersion());
  }

  /** The first node of the stored list, or 0. */
  public static long head(long state) {
    return Memory.getLong(state + HEAD);
  }

  /** The number of elements in the stored list. */
  public static long length(long state) {
    return Memory.getLong(state + LENGTH);
  }

  /** The number of nodes in the stored list. */
  public static long nodes(long state) {
    return Memory.getLong(state + NODES);
  }

  /** Number of elements. */
  public long length() {
    return length;
  }

  /** The node after this one, or 0. */
  public static long nextNode(long node) {
    return QuicklistNode.next(node);
  }

  /** Whether a node holds a single oversized element instead of a listpack. */
  public static boolean isPlain(long node) {
    return QuicklistNode.isPlain(node);
  }

  /** The address of a node's listpack or plain element. */
  public static long content(long node) {
    return QuicklistNode.content(node);
  }

  /** Length of {@link #content}. */
  public static long contentBytes(long node) {
    return QuicklistNode.contentBytes(node);
  }

  /** Returns the listpack if the list consists of a single packed node, otherwise 0. */
  public long onlyListpack() {
    return nodes == 1 && !QuicklistNode.isPlain(head) ? QuicklistNode.content(head) : 0;
  }

  /** Binds this object to a deep copy of the list stored at {@code state}. */
  public void copyOf(long state) {
    create();
    for (long from = Memory.getLong(state + HEAD); from != 0; from = QuicklistNode.next(from)) {
      link(copyOfNode(from), tail, 0);
    }
    length = Memory.getLong(state + LENGTH);
  }

  // Head and tail operations

  /** Adds a string as the first element, or as the last. */
  public void push(boolean first, long address, int bytes) {
    if (Decimal.isLong(address, bytes)) {
      push(first, Decimal.parse(address, bytes));
      return;
    }
    int needed = Listpack.encodedBytes(address, bytes);
    long node = reserveAtEnd(first, needed);
    if (node == 0) {
      if (needed + Listpack.EMPTY_BYTES > nodeBytes) {
        linkAtEnd(first, plain(address, bytes));
        length++;
        return;
      }
      node = newEnd(first, needed);
    }
    long lp = QuicklistNode.content(node);
    if (first) {
      QuicklistNode.setListpackStart(node, Listpack.prepend(lp, address, bytes));
    } else {
      Listpack.insert(lp, Listpack.end(lp), address, bytes);
    }
    length++;
  }

  /** Like {@link #push(boolean, long, int)}, for an integer. */
  public void push(boolean first, long number) {
    int needed = Listpack.encodedBytes(number);
    long node = reserveAtEnd(first, needed);
    if (node == 0) {
      node = newEnd(first, needed);
    }
    long lp = QuicklistNode.content(node);
    if (first) {
      QuicklistNode.setListpackStart(node, Listpack.prepend(lp, number));
    } else {
      Listpack.insert(lp, Listpack.end(lp), number);
    }
    length++;
  }

  /** Appends a copy of a listpack as a new tail node. */
  public void appendListpack(long listpack) {
    int bytes = Listpack.bytes(listpack);
    long node = memory.allocate(QuicklistNode.HEADER_BYTES + (long) bytes);
    QuicklistNode.setPacked(node);
    Memory.copy(listpack, QuicklistNode.content(node), bytes);
    linkAtEnd(false, node);
    length += Listpack.count(listpack);
  }

  private static int frontPosition(long lp) {
    int position = Listpack.first(lp);
    return position == 0 ? Listpack.end(lp) : position;
  }

  /**
   * Reserves space for a new element in the head or tail node, and returns that node. Returns 0 if
   * the list is empty or the node is too full.
   */
  private long reserveAtEnd(boolean first, int needed) {
    long node = first ? head : tail;
    if (node == 0 || !canFit(node, needed)) {
      return 0;
    }
    return first ? reserveBefore(node, needed, nodeBytes) : reserveAhead(node, needed, nodeBytes);
  }

  /** Adds a head or tail node with space for an element of {@code needed} bytes. */
  private long newEnd(boolean first, int needed) {
    long node = packed(needed);
    linkAtEnd(first, node);
    if (first) {
      QuicklistNode.gap(node, needed);
    }
    return node;
  }

  private void linkAtEnd(boolean first, long node) {
    link(node, first ? 0 : tail, first ? head : 0);
  }

  // Operations at any position

  /** Inserts before or after the cursor's element. Invalidates the cursor. */
  public void insert(QuicklistCursor at, boolean before, long address, int bytes) {
    int needed = Listpack.encodedBytes(address, bytes);
    if (at.position != QuicklistCursor.PLAIN && canFit(at.node, needed)) {
      int position =
          before ? at.position : at.position + Listpack.elementBytes(at.content, at.position);
      insertInto(reserve(at.node, needed), position, address, bytes);
      return;
    }
    long left;
    if (before) {
      left = splitBefore(at);
    } else {
      splitAfter(at);
      left = at.node;
    }
    insertBetween(left, address, bytes, needed);
  }

  /** Replaces the cursor's element with a string. Invalidates the cursor. */
  public void replace(QuicklistCursor at, long address, int bytes) {
    aboutToChange(at.node);
    int needed = Listpack.encodedBytes(address, bytes);
    if (at.position != QuicklistCursor.PLAIN) {
      int growth = Listpack.replaceGrowth(at.content, at.position, address, bytes);
      if (Listpack.bytes(at.content) + growth <= nodeBytes) {
        long node = growth > 0 ? reserve(at.node, growth) : at.node;
        Listpack.replace(QuicklistNode.content(node), at.position, address, bytes);
        shrink(node);
        return;
      }
    }
    long left = splitBefore(at);
    removeFrom(left == 0 ? head : QuicklistNode.next(left), 0, 1);
    length--;
    insertBetween(left, address, bytes, needed);
  }

  /** Inserts after the node {@code left}, or at the head if it is 0. */
  private void insertBetween(long left, long address, int bytes, int needed) {
    long right = left == 0 ? head : QuicklistNode.next(left);
    if (left != 0 && canFit(left, needed)) {
      long node = reserve(left, needed);
      insertInto(node, Listpack.end(QuicklistNode.content(node)), address, bytes);
    } else if (right != 0 && canFit(right, needed)) {
      long node = reserve(right, needed);
      insertInto(node, frontPosition(QuicklistNode.content(node)), address, bytes);
    } else if (needed + Listpack.EMPTY_BYTES > nodeBytes) {
      link(plain(address, bytes), left, right);
      length++;
    } else {
      long node = packed(needed);
      link(node, left, right);
      insertInto(node, Listpack.end(QuicklistNode.content(node)), address, bytes);
    }
  }

  private void insertInto(long node, int position, long address, int bytes) {
    Listpack.insert(QuicklistNode.content(node), position, address, bytes);
    length++;
  }

  /**
   * Splits the node so that the cursor's element starts a node. Returns the preceding node, or 0.
   */
  private long splitBefore(QuicklistCursor at) {
    if (at.position == QuicklistCursor.PLAIN || at.position == Listpack.first(at.content)) {
      return QuicklistNode.previous(at.node);
    }
    split(at.node, at.position);
    return at.node;
  }

  /** Splits the node so that the cursor's element is the last one in its node. */
  private void splitAfter(QuicklistCursor at) {
    int next = at.position == QuicklistCursor.PLAIN ? 0 : Listpack.next(at.content, at.position);
    if (next != 0) {
      split(at.node, next);
    }
  }

  /** Splits a node, moving the elements from {@code position} on to a new successor. */
  private void split(long node, int position) {
    aboutToChange(node);
    long lp = QuicklistNode.content(node);
    int bytes = Listpack.tailBytes(lp, position);
    long added = memory.allocate(QuicklistNode.HEADER_BYTES + (long) bytes);
    QuicklistNode.setPacked(added);
    Listpack.copyTail(lp, position, QuicklistNode.content(added));
    Listpack.remove(lp, position, Integer.MAX_VALUE);
    link(added, node, QuicklistNode.next(node));
  }

  /** Removes the cursor's element and moves the cursor to the next one in the given direction. */
  public void remove(QuicklistCursor at, boolean forward) {
    long node = at.node;
    aboutToChange(node);
    length--;
    if (QuicklistNode.count(node) == 1) {
      long neighbour = forward ? QuicklistNode.next(node) : QuicklistNode.previous(node);
      free(node);
      at.enter(neighbour, forward ? 0 : -1);
      return;
    }
    Listpack.remove(at.content, at.position, 1);
    joinNeighbours(at);
    at.node = shrink(at.node);
    at.content = QuicklistNode.content(at.node);
    if (!forward) {
      at.position = Listpack.previous(at.content, at.position);
    } else if (at.position == Listpack.end(at.content)) {
      at.position = 0;
    }
    if (at.position == 0) {
      at.enter(
          forward ? QuicklistNode.next(at.node) : QuicklistNode.previous(at.node),
          forward ? 0 : -1);
    }
  }

  /** Merges a small node with a small neighbour, keeping the cursor valid. */
  private void joinNeighbours(QuicklistCursor at) {
    long node = at.node;
    long next = QuicklistNode.next(node);
    long previous = QuicklistNode.previous(node);
    if (next != 0 && canMerge(node, next)) {
      at.node = join(node, next);
    } else if (previous != 0 && canMerge(previous, node)) {
      at.position += Listpack.bytes(QuicklistNode.content(previous)) - Listpack.EMPTY_BYTES;
      at.node = join(previous, node);
    }
  }

  private boolean canMerge(long left, long right) {
    return !QuicklistNode.isPlain(left)
        && !QuicklistNode.isPlain(right)
        && QuicklistNode.contentBytes(left) + QuicklistNode.contentBytes(right) <= nodeBytes / 2
        && QuicklistNode.count(left) + QuicklistNode.count(right) <= (nodeCount + 1) / 2;
  }

  private long join(long left, long right) {
    int bytes = Listpack.bytes(QuicklistNode.content(right)) - Listpack.EMPTY_BYTES;
    long node = reserve(left, bytes);
    Listpack.append(QuicklistNode.content(node), QuicklistNode.content(right));
    free(right);
    return node;
  }

  /**
   * Removes a range of elements. Interior nodes are unlinked but not freed; see {@link
   * #hasDetached}.
   *
   * @param start non-negative index of the first element
   * @param count the number of elements, which must all exist
   */
  public void removeRange(long start, long count) {
    assert start >= 0 && count > 0 && start + count <= length;
    seek(start);
    long from = soughtNode;
    int fromIndex = soughtIndex;
    long fromOrdinal = soughtOrdinal;
    seek(start + count - 1);
    long to = soughtNode;
    int toIndex = soughtIndex;
    length -= count;
    if (from == to) {
      removeFrom(from, fromIndex, toIndex - fromIndex + 1);
      return;
    }
    if (soughtOrdinal - fromOrdinal > 1) {
      detach(QuicklistNode.next(from), QuicklistNode.previous(to), soughtOrdinal - fromOrdinal - 1);
    }
    removeFrom(from, fromIndex, QuicklistNode.count(from) - fromIndex);
    removeFrom(to, 0, toIndex + 1);
  }

  private void removeFrom(long node, int index, int count) {
    aboutToChange(node);
    if (count == QuicklistNode.count(node)) {
      free(node);
      return;
    }
    long lp = QuicklistNode.content(node);
    Listpack.remove(lp, Listpack.seek(lp, index), count);
    shrink(node);
  }

  /**
   * Finds the node that holds the element at an index, searching from the nearer end of the list.
   */
  private void seek(long index) {
    if (index < length / 2) {
      long left = index;
      soughtOrdinal = 0;
      soughtNode = head;
      for (int n = QuicklistNode.count(soughtNode);
          left >= n;
          n = QuicklistNode.count(soughtNode)) {
        left -= n;
        soughtOrdinal++;
        soughtNode = QuicklistNode.next(soughtNode);
      }
      soughtIndex = (int) left;
    } else {
      long left = length - index;
      soughtOrdinal = nodes - 1;
      soughtNode = tail;
      int n = QuicklistNode.count(soughtNode);
      for (; left > n; n = QuicklistNode.count(soughtNode)) {
        left -= n;
        soughtOrdinal--;
        soughtNode = QuicklistNode.previous(soughtNode);
      }
      soughtIndex = (int) (n - left);
    }
  }

  // Nodes

  private boolean canFit(long node, int needed) {
    return !QuicklistNode.isPlain(node)
        && allows(QuicklistNode.contentBytes(node) + (long) needed, QuicklistNode.count(node) + 1L);
  }
}
