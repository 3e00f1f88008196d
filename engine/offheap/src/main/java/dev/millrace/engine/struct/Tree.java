package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * An ordered set, stored as an off-heap B+tree. Inner nodes store the size of each subtree (an
 * order-statistic tree). One descent therefore finds the rank of an element, or the element at a
 * rank.
 *
 * <p>Each element, called a slot, consists of two longs. The <em>prefix</em> is the primary sort
 * key, compared as a signed number. To sort unsigned values, flip their top bit. The <em>item</em>
 * is a non-zero address or number defined by the caller. Items are compared only if their prefixes
 * are equal, so most comparisons read no memory outside the node. Duplicates are not allowed.
 *
 * <p>An inner node's key for a subtree is always a copy of that subtree's current first element.
 * Inner nodes therefore never refer to removed items, and an item may be freed right after removal.
 * Leaves are doubly linked for {@link TreeCursor}.
 *
 * <p>The first and last leaves split unevenly so that sorted insertion produces full leaves; other
 * nodes split in the middle. A node less than a quarter full is merged or rebalanced with a
 * neighbour. A small tree is a single growable leaf.
 *
 * <p>Owned by: executor thread.
 */
public final class Tree extends TreeNodes implements AutoCloseable {
  /** Compares two items whose primary sort keys (prefixes) are equal. */
  @FunctionalInterface
  public interface Order {
    /** Negative, zero or positive as the item comes before, equals or comes after the other. */
    int compare(long item, long other);

    /** Prefetches what {@link #compare} reads of an item, and returns any of those bytes. */
    default byte touch(long item) {
      return 0;
    }
  }

  /**
   * A search key. A search first compares the primary sort keys (prefixes), and calls this
   * interface only to break a tie. Callers usually reuse one mutable instance.
   */
  @FunctionalInterface
  public interface Target {
    /**
     * Returns a negative number if this search key sorts before the item, 0 if they are equal, and
     * a positive number otherwise.
     */
    int compareTo(long item);
  }

  /** A search key that sorts before every item with the same sort prefix. */
  public static final Target BEFORE_ALL = item -> -1;

  /** A search key that sorts after every item with the same sort prefix. */
  public static final Target AFTER_ALL = item -> 1;

  /** Size of the off-heap state block that {@link #store} writes. */
  public static final int STATE_BYTES = 32;

  /** A search key that wraps the item being inserted or looked up. */
  private static final class ItemTarget implements Target {
    private final Order order;
    long wanted;

    ItemTarget(Order order) {
      this.order = order;
    }

    @Override
    public int compareTo(long item) {
      return order.compare(wanted, item);
    }
  }

  private static final EntryVisitor NO_VISITOR = item -> {};
  private static final int COMPACTED_PER_STEP = 8;

  private final ItemTarget sought;

  /**
   * Creates an empty tree, which uses no off-heap memory yet. Call {@link #load} to use this object
   * for a stored tree instead.
   */
  public Tree(SlabAllocator memory, Order order) {
    super(memory, order);
    this.sought = new ItemTarget(order);
  }

  /** Returns the number of items in the tree. */
  public long size() {
    return size;
  }

  /**
   * Adds an item with its sort prefix.
   *
   * @return false, without any change, if an equal item exists
   * @throws OutOfMemoryError if allocation fails; the item is not added
   */
  public boolean insert(long prefix, long item) {
    if (item == 0) {
      throw new IllegalArgumentException("an item cannot be 0");
    }
    sought.wanted = item;
    if (root == 0) {
      createRoot();
    } else if (height > 0 && TreeNode.count(root) == TreeNode.INNER_SLOTS) {
      addLevel();
    }
    long leaf = descend(prefix, sought, true);
    int index = position(leaf, prefix, sought, false);
    if (exact) {
      return false;
    }
    insertAt(leaf, index, prefix, item);
    return true;
  }

  /**
   * Removes the item that matches the search key.
   *
   * @return the item, which the caller must free, or 0 if not found
   */
  public long remove(long prefix, Target target) {
    if (root == 0) {
      return 0;
    }
    long leaf = descend(prefix, target, false);
    int index = position(leaf, prefix, target, false);
    if (!exact) {
      return 0;
    }
    long item = TreeNode.item(TreeNode.leafSlot(leaf, index));
    removeAt(leaf, index, 1);
    return item;
  }

  /** Removes an item; returns whether it was present. */
  public boolean remove(long prefix, long item) {
    sought.wanted = item;
    if (root == 0) {
      return false;
    }
    long leaf = descend(prefix, sought, false);
    int index = TreeNode.indexOf(leaf, prefix, item);
    if (index < 0) {
      // The tree may hold another item that is equal.
      return remove(prefix, sought) != 0;
    }
    removeAt(leaf, index, 1);
    return true;
  }

  /**
   * Removes a range of items by rank.
   *
   * @param removed receives each item in order and may free it; must not use the tree
   */
  public void removeRange(long firstRank, long slots, EntryVisitor removed) {
    if (slots < 0) {
      throw new IndexOutOfBoundsException("cannot remove " + slots + " slots");
    }
    if (slots > 0) {
      requireRank(firstRank);
      requireRank(firstRank + slots - 1);
    }
    long left = slots;
    while (left > 0) {
      long leaf = descendToRank(firstRank);
      int count = (int) Math.min(left, TreeNode.count(leaf) - indexOfRank);
      for (int i = 0; i < count; i++) {
        removed.visit(TreeNode.item(TreeNode.leafSlot(leaf, indexOfRank + i)));
      }
      removeAt(leaf, indexOfRank, count);
      left -= count;
    }
  }

  /**
   * Replaces the item at {@code rank}. The new item must sort the same as the old one; neither item
   * is read.
   */
  public void replace(long rank, long newItem) {
    requireRank(rank);
    if (newItem == 0) {
      throw new IllegalArgumentException("an item cannot be 0");
    }
    long leaf = descendToRank(rank);
    TreeNode.item(TreeNode.leafSlot(leaf, indexOfRank), newItem);
    if (indexOfRank == 0) {
      firstChanged(leaf);
    }
  }

  /** Returns the item that matches the search key, or 0 if there is none. */
  public long find(long prefix, Target target) {
    long leaf = root == 0 ? 0 : leafOf(prefix, target);
    if (leaf == 0) {
      return 0;
    }
    int index = position(leaf, prefix, target, false);
    return exact ? TreeNode.item(TreeNode.leafSlot(leaf, index)) : 0;
  }

  /** The zero-based rank of an item, or -1 if it is absent. */
  public long rank(long prefix, long item) {
    sought.wanted = item;
    return rank(prefix, sought);
  }

  /**
   * Returns the zero-based rank of the item that matches the search key, or -1 if there is none.
   */
  public long rank(long prefix, Target target) {
    if (root == 0) {
      return -1;
    }
    long leaf = leafOf(prefix, target);
    int index = position(leaf, prefix, target, false);
    return exact ? rankOfLeaf + index : -1;
  }

  /**
   * Counts the items that sort before a search key, as for ZLEXCOUNT. This method compares only the
   * items, and not their primary sort keys (prefixes). The items must therefore be in order by
   * themselves, as they are when all prefixes are equal.
   */
  public long countBefore(Target target) {
    if (root == 0) {
      return 0;
    }
    return countItemsBefore(target);
  }

  /**
   * Moves the cursor to the item at {@code rank}.
   *
   * @return false if there is none; the cursor is then past the end
   */
  public boolean select(long rank, TreeCursor cursor) {
    if (rank < 0 || rank >= size) {
      toEnd(cursor);
      return false;
    }
    long leaf = descendToRank(rank);
    cursor.set(leaf, indexOfRank, rank);
    return true;
  }

  /**
   * Moves the cursor to the first item at or after a search key.
   *
   * @return false if there is none; the cursor is then past the end
   */
  public boolean seek(long prefix, Target target, TreeCursor cursor) {
    return seek(prefix, target, false, cursor);
  }

  /**
   * Moves the cursor to the first item after a search key.
   *
   * @return false if there is none; the cursor is then past the end
   */
  public boolean seekAfter(long prefix, Target target, TreeCursor cursor) {
    return seek(prefix, target, true, cursor);
  }

  private boolean seek(long prefix, Target target, boolean after, TreeCursor cursor) {
    if (root == 0) {
      cursor.clear();
      return false;
    }
    long leaf = leafOf(prefix, target);
    int index = position(leaf, prefix, target, after);
    cursor.set(leaf, index, rankOfLeaf + index);
    long next = TreeNode.next(leaf);
    if (index == TreeNode.count(leaf) && next != 0) {
      cursor.set(next, 0, rankOfLeaf + index);
    }
    return cursor.isOnItem();
  }

  /** Moves the cursor to the first item. Returns false if the tree is empty. */
  public boolean first(TreeCursor cursor) {
    return select(0, cursor);
  }

  /** Moves the cursor to the last item. Returns false if the tree is empty. */
  public boolean last(TreeCursor cursor) {
    return select(size - 1, cursor);
  }

  private void toEnd(TreeCursor cursor) {
    if (size == 0) {
      cursor.clear();
    } else {
      long leaf = descendToRank(size - 1);
      cursor.set(leaf, indexOfRank + 1, size);
    }
  }

  /**
   * Runs one defragmentation step, which may move a few items in memory. At the start of a tree
   * node, the step may also move that node. If items are removed between steps, the ranks shift and
   * the pass may skip some items.
   *
   * @param rank 0 to begin, then the previous result
   * @return the next rank, 0 at the end
   */
  public long compact(long rank, BlockMover mover, Relocation items) {
    if (rank >= size) {
      return 0;
    }
    long leaf = descendToRank(rank);
    int first = indexOfRank;
    if (first < COMPACTED_PER_STEP) {
      leaf = compactPath(leaf, mover);
    }
    int end = TreeNode.count(leaf);
    if (items.movesEntries()) {
      end = Math.min(end, first + COMPACTED_PER_STEP);
      for (int i = first; i < end; i++) {
        long slot = TreeNode.leafSlot(leaf, i);
        TreeNode.item(slot, items.relocate(TreeNode.item(slot), mover));
      }
      if (first == 0) {
        firstChanged(leaf);
      }
    }
    long nextRank = rank + end - first;
    return nextRank < size ? nextRank : 0;
  }

  /** Bytes of the nodes, as the allocator accounts for them; items not included. */
  public long memoryBytes() {
    return nodeBytes;
  }

  /**
   * Frees part of the tree, starting from the end. The first call makes the tree unusable, except
   * for further calls to this method.
   *
   * @param slots the approximate number of elements to free
   * @param free receives each item and may free it
   * @return whether more remains
   */
  public boolean freeSome(long slots, EntryVisitor free) {
    long left = slots;
    while (left > 0 && root != 0) {
      left -= freeLastLeaf(free);
    }
    return root != 0;
  }

  /**
   * Saves this tree's state to a block of {@link #STATE_BYTES}. {@link #load} restores it into any
   * object with the same allocator and order.
   *
   * <pre>
   * 0 long root or 0   8 long size   16 long bytes of the nodes   24 int height   28 int 0
   * </pre>
   */
  public void store(long state) {
    Memory.putLong(state, root);
    Memory.putLong(state + 8, size);
    Memory.putLong(state + 16, nodeBytes);
    Memory.putInt(state + 24, height);
    Memory.putInt(state + 28, 0);
  }

  /** Binds this object to a tree saved by {@link #store}, leaving the previous tree untouched. */
  public void load(long state) {
    root = Memory.getLong(state);
    size = Memory.getLong(state + 8);
    nodeBytes = Memory.getLong(state + 16);
    height = Memory.getInt(state + 24);
  }

  /** Binds this object to a new empty tree, leaving the previous tree untouched. */
  public void create() {
    root = 0;
    size = 0;
    nodeBytes = 0;
    height = 0;
  }

  /** Frees the nodes, not the items. The tree is empty afterwards and can be used again. */
  @Override
  public void close() {
    freeSome(Long.MAX_VALUE, NO_VISITOR);
    create();
  }

  private void requireRank(long rank) {
    if (rank < 0 || rank >= size) {
      throw new IndexOutOfBoundsException("no slot has rank " + rank + " of " + size);
    }
  }

  @Override
  public String toString() {
    return "Tree{size=" + size + ", height=" + height + ", touched=" + touched + "}";
  }
}
