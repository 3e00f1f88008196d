package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;

/**
 * Node management for {@link Tree}. A search records its path from the root to a leaf; nodes are
 * then split or merged along that path.
 *
 * <p>Owned by: executor thread.
 */
abstract class TreeNodes {
  /** This height is enough for 2^64 items, even if inner nodes are only one-sixth full. */
  private static final int MAX_HEIGHT = 28;

  private static final int LEAF_MIN = TreeNode.LEAF_SLOTS / 4;
  private static final int INNER_MIN = TreeNode.INNER_SLOTS / 4;

  /**
   * Two sibling nodes are merged if the result is at most 7/8 full. Otherwise slots move from the
   * fuller node to the emptier one.
   */
  private static final int LEAF_MERGED = TreeNode.LEAF_SLOTS * 7 / 8;

  private static final int INNER_MERGED = TreeNode.INNER_SLOTS * 7 / 8;

  /** The slots of a leaf in one cache line. */
  private static final int STRIDE = 4;

  /** The items that are prefetched together. Two rounds then search a whole leaf. */
  private static final int PIVOTS = 8;

  final SlabAllocator memory;
  private final Tree.Order order;
  long root;
  long size;
  long nodeBytes;

  /** Levels of inner nodes above the leaves. */
  int height;

  /** Whether the last call to {@link #position} found an exact match. */
  boolean exact;

  /** A result of {@link #leafOf}: the number of elements in all leaves before the one found. */
  long rankOfLeaf;

  /** A result of {@link #descendToRank}: the index of the found slot within its leaf. */
  int indexOfRank;

  private final long[] path = new long[MAX_HEIGHT];
  private final int[] indexes = new int[MAX_HEIGHT];

  /** Keeps the prefetching loads from being optimized away. */
  int touched;

  TreeNodes(SlabAllocator memory, Tree.Order order) {
    this.memory = memory;
    this.order = order;
  }

  final void createRoot() {
    root = TreeNode.newLeaf(memory, TreeNode.FIRST_LEAF_SLOTS);
    height = 0;
    nodeBytes = leafBytes(TreeNode.FIRST_LEAF_SLOTS);
  }

  /** Adds a level to the tree: a new root whose only child is the old root. */
  final void addLevel() {
    long newRoot = newInner();
    TreeNode.setChild(newRoot, 0, root, height == 0, size);
    TreeNode.count(newRoot, 1);
    root = newRoot;
    height++;
  }

  /**
   * Returns the index of the leaf's first slot that is at or after the target. If {@code after} is
   * set, the slot must be strictly after the target.
   */
  final int position(long leaf, long prefix, Tree.Target target, boolean after) {
    return search(
        TreeNode.leafSlot(leaf, 0),
        TreeNode.LEAF_SLOT_SHIFT,
        TreeNode.count(leaf),
        prefix,
        target,
        after);
  }

  /**
   * Counts the slots that sort before the target, or with {@code after} also an equal one.
   *
   * @param first the address of the first slot
   * @param shift log2 of a slot's size
   */
  private int search(
      long first, int shift, int count, long prefix, Tree.Target target, boolean after) {
    exact = false;
    // The CPU loads the cache lines of a linear search together, and those of a binary search one
    // after another.
    int low = 0;
    while (low + STRIDE < count && TreeNode.prefix(first + (low + STRIDE << shift)) < prefix) {
      low += STRIDE;
    }
    while (low < count && TreeNode.prefix(first + (low << shift)) < prefix) {
      low++;
    }
    int high = low;
    while (high + STRIDE < count && TreeNode.prefix(first + (high + STRIDE << shift)) == prefix) {
      high += STRIDE;
    }
    while (high < count && TreeNode.prefix(first + (high << shift)) == prefix) {
      high++;
    }
    return low == high
        ? low
        : low + searchItems(first + (low << shift), shift, high - low, target, after);
  }

  /**
   * Like {@link #search}, among slots with the target's prefix. Each comparison may miss the cache,
   * so a round prefetches evenly spaced items and then finds the gap between two of them.
   */
  private int searchItems(long first, int shift, int count, Tree.Target target, boolean after) {
    int low = 0;
    int high = count;
    while (low < high) {
      int step = Math.ceilDiv(high - low, PIVOTS);
      int pivots = (high - low) / step;
      for (int i = low + step - 1; i < high; i += step) {
        touched += order.touch(TreeNode.item(first + (i << shift)));
      }
      int passed = 0;
      int limit = pivots;
      while (passed < limit) {
        int middle = (passed + limit) >>> 1;
        int sign =
            target.compareTo(TreeNode.item(first + (low + (middle + 1) * step - 1 << shift)));
        exact |= sign == 0;
        if (sign > 0 || (after && sign == 0)) {
          passed = middle + 1;
        } else {
          limit = middle;
        }
      }
      low += passed * step;
      high = passed < pivots ? low + step - 1 : high;
    }
    return low;
  }

  /**
   * Returns the index of the child in which a search continues: the last child whose first key is
   * at most the search key. Returns 0 if the search key precedes all children.
   */
  private int childOf(long inner, long prefix, Tree.Target target) {
    return search(
        TreeNode.innerSlot(inner, 1),
        TreeNode.INNER_SLOT_SHIFT,
        TreeNode.count(inner) - 1,
        prefix,
        target,
        true);
  }

  /**
   * Finds the leaf in which a search key belongs. Sets {@link #rankOfLeaf} to the number of
   * elements in all earlier leaves.
   */
  final long leafOf(long prefix, Tree.Target target) {
    long node = root;
    long before = 0;
    for (int level = 0; level < height; level++) {
      int index = childOf(node, prefix, target);
      before += TreeNode.sum(node, 0, index);
      node = TreeNode.child(node, index);
    }
    rankOfLeaf = before;
    return node;
  }

  /** Implements {@link Tree#countBefore} for a non-empty tree. */
  final long countItemsBefore(Tree.Target target) {
    long node = root;
    long before = 0;
    for (int level = 0; level <= height; level++) {
      boolean leaf = level == height;
      int low = leaf ? 0 : 1;
      int high = TreeNode.count(node);
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (target.compareTo(TreeNode.item(TreeNode.slot(node, middle, leaf))) > 0) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      if (leaf) {
        return before + low;
      }
      before += TreeNode.sum(node, 0, low - 1);
      node = TreeNode.child(node, low - 1);
    }
    throw new AssertionError("a descent ends at a leaf");
  }

  /**
   * Finds the leaf in which a search key belongs, and records the path from the root.
   *
   * @param forInsert true before an insert. Full inner nodes are then split on the way down, so
   *     that there is room for a new leaf. The caller must ensure that the root is not full
   */
  final long descend(long prefix, Tree.Target target, boolean forInsert) {
    long node = root;
    for (int level = 0; level < height; level++) {
      int index = childOf(node, prefix, target);
      long child = TreeNode.child(node, index);
      if (forInsert && level + 1 < height && TreeNode.count(child) == TreeNode.INNER_SLOTS) {
        boolean last = index == TreeNode.count(node) - 1;
        int kept =
            last && childOf(child, prefix, target) == TreeNode.INNER_SLOTS - 1
                ? TreeNode.INNER_SLOTS - 1
                : TreeNode.INNER_SLOTS / 2;
        splitInner(node, index, child, kept);
        index = childOf(node, prefix, target);
        child = TreeNode.child(node, index);
      }
      path[level] = node;
      indexes[level] = index;
      node = child;
    }
    return node;
  }

  /** Finds the leaf that holds a rank, which must exist, and records the path from the root. */
  final long descendToRank(long rank) {
    long left = rank;
    long node = root;
    for (int level = 0; level < height; level++) {
      int index = 0;
      long subtreeSize = TreeNode.subtreeSize(node, 0);
      while (left >= subtreeSize) {
        left -= subtreeSize;
        index++;
        subtreeSize = TreeNode.subtreeSize(node, index);
      }
      path[level] = node;
      indexes[level] = index;
      node = TreeNode.child(node, index);
    }
    indexOfRank = (int) left;
    return node;
  }

  private void splitInner(long parent, int index, long left, int kept) {
    long right = newInner();
    TreeNode.redistribute(left, right, kept, false);
    linkSplit(parent, index, right, false);
  }

  private static void linkSplit(long parent, int index, long right, boolean leaf) {
    int inRight = TreeNode.count(right);
    long subtreeSize = leaf ? inRight : TreeNode.sum(right, 0, inRight);
    TreeNode.subtreeSize(parent, index, TreeNode.subtreeSize(parent, index) - subtreeSize);
    TreeNode.open(parent, index + 1, false);
    TreeNode.setChild(parent, index + 1, right, leaf, subtreeSize);
  }

  /**
   * Inserts a slot into the leaf found by the last descent. A full leaf is grown or split first.
   */
  final void insertAt(long leaf, int index, long prefix, long item) {
    long target = leaf;
    int at = index;
    int count = TreeNode.count(leaf);
    if (count == TreeNode.capacity(leaf)) {
      if (count < TreeNode.LEAF_SLOTS) {
        target = growRoot();
      } else {
        int kept = splitLeaf(leaf, at);
        if (at > kept || (at == kept && kept == count)) {
          at -= kept;
          indexes[height - 1]++;
          target = TreeNode.next(leaf);
        }
      }
    }
    TreeNode.open(target, at, true);
    TreeNode.set(TreeNode.leafSlot(target, at), prefix, item);
    for (int level = 0; level < height; level++) {
      TreeNode.subtreeSize(
          path[level], indexes[level], TreeNode.subtreeSize(path[level], indexes[level]) + 1);
    }
    size++;
    if (at == 0) {
      firstChanged(target);
    }
  }

  private long growRoot() {
    int capacity = TreeNode.capacity(root);
    int grown = Math.min(TreeNode.LEAF_SLOTS, capacity * 2);
    root = memory.reallocate(root, TreeNode.leafBytes(grown));
    TreeNode.capacity(root, grown);
    nodeBytes += leafBytes(grown) - leafBytes(capacity);
    return root;
  }

  /**
   * Splits a full leaf to make room for an insert at the given index. The leaf is normally split in
   * the middle. If the new element is the tree's first or last, it gets a leaf of its own instead,
   * so that sorted insertion produces full leaves.
   *
   * @return the number of slots in the left leaf
   */
  private int splitLeaf(long left, int at) {
    if (height == 0) {
      addLevel();
      path[0] = root;
      indexes[0] = 0;
    }
    long parent = path[height - 1];
    int index = indexes[height - 1];
    int count = TreeNode.LEAF_SLOTS;
    long next = TreeNode.next(left);
    int kept = count / 2;
    if (at == count && next == 0) {
      kept = count;
    } else if (at == 0 && TreeNode.previous(left) == 0) {
      kept = 0;
    }
    long right = TreeNode.newLeaf(memory, TreeNode.LEAF_SLOTS);
    nodeBytes += leafBytes(TreeNode.LEAF_SLOTS);
    TreeNode.redistribute(left, right, kept, true);
    TreeNode.previous(right, left);
    TreeNode.next(right, next);
    TreeNode.next(left, right);
    if (next != 0) {
      TreeNode.previous(next, right);
    }
    linkSplit(parent, index, right, true);
    return kept;
  }

  /**
   * Call after a leaf's first element has changed. Updates the ancestors that use that element as a
   * key. The leaf must be the one that the last search found, because this method follows the
   * recorded path.
   */
  final void firstChanged(long leaf) {
    long node = leaf;
    for (int level = height - 1; level >= 0; level--) {
      TreeNode.updateKey(path[level], indexes[level], node, level == height - 1);
      if (indexes[level] != 0) {
        return;
      }
      node = path[level];
    }
  }

  /**
   * Removes elements from the leaf that the last search found. Then follows the recorded path back
   * to the root, and merges or rebalances the nodes that have become too small.
   */
  final void removeAt(long leaf, int index, int n) {
    TreeNode.close(leaf, index, n, true);
    size -= n;
    long node = leaf;
    for (int level = height - 1; level >= 0; level--) {
      long parent = path[level];
      int at = indexes[level];
      boolean isLeaf = level == height - 1;
      int count = TreeNode.count(node);
      TreeNode.subtreeSize(parent, at, TreeNode.subtreeSize(parent, at) - n);
      if (count == 0) {
        free(node, isLeaf);
        TreeNode.close(parent, at, 1, false);
      } else {
        TreeNode.updateKey(parent, at, node, isLeaf);
        if (count < (isLeaf ? LEAF_MIN : INNER_MIN)) {
          balance(parent, at, isLeaf);
        }
      }
      node = parent;
    }
    lowerRoot();
  }

  private void lowerRoot() {
    while (height > 0 && TreeNode.count(root) == 1) {
      long child = TreeNode.child(root, 0);
      free(root, false);
      root = child;
      height--;
    }
    if (size == 0) {
      free(root, height == 0);
      root = 0;
      height = 0;
    }
  }

  /** Merges a child with a neighbour, or gives it some of the neighbour's slots. */
  private void balance(long parent, int index, boolean leaf) {
    if (TreeNode.count(parent) == 1) {
      return;
    }
    int at = index > 0 ? index - 1 : 0;
    long left = TreeNode.child(parent, at);
    long right = TreeNode.child(parent, at + 1);
    int total = TreeNode.count(left) + TreeNode.count(right);
    boolean merged = total <= (leaf ? LEAF_MERGED : INNER_MERGED);
    long moved = TreeNode.redistribute(left, right, merged ? total : total / 2, leaf);
    TreeNode.subtreeSize(parent, at, TreeNode.subtreeSize(parent, at) + moved);
    if (merged) {
      free(right, leaf);
      TreeNode.close(parent, at + 1, 1, false);
    } else {
      TreeNode.subtreeSize(parent, at + 1, TreeNode.subtreeSize(parent, at + 1) - moved);
      TreeNode.updateKey(parent, at + 1, right, leaf);
    }
  }

  /** Frees a node; a leaf is taken out of the chain of leaves. */
  private void free(long node, boolean leaf) {
    if (leaf) {
      long previous = TreeNode.previous(node);
      long next = TreeNode.next(node);
      if (previous != 0) {
        TreeNode.next(previous, next);
      }
      if (next != 0) {
        TreeNode.previous(next, previous);
      }
      nodeBytes -= leafBytes(TreeNode.capacity(node));
    } else {
      nodeBytes -= SlabAllocator.accountedBytes(TreeNode.innerBytes());
    }
    memory.free(node);
  }

  /**
   * Defragments the leaf that the last search found. If the leaf is its parent's first child,
   * defragments the parent too, and so on up the tree. A pass thus handles every inner node once.
   * Updates the recorded search path.
   *
   * @return the leaf's current address
   */
  final long compactPath(long leaf, BlockMover mover) {
    long moved = mover.compact(leaf);
    if (moved != leaf) {
      setNode(height, moved);
      if (TreeNode.previous(moved) != 0) {
        TreeNode.next(TreeNode.previous(moved), moved);
      }
      if (TreeNode.next(moved) != 0) {
        TreeNode.previous(TreeNode.next(moved), moved);
      }
    }
    for (int level = height - 1; level >= 0 && indexes[level] == 0; level--) {
      path[level] = mover.compact(path[level]);
      setNode(level, path[level]);
    }
    return moved;
  }

  /**
   * Stores a moved node's new address in its parent. The node is at {@code level} on the path of
   * the last descent.
   */
  private void setNode(int level, long node) {
    if (level == 0) {
      root = node;
    } else {
      TreeNode.child(path[level - 1], indexes[level - 1], node);
    }
  }

  /** Frees the last leaf and any ancestors that become empty; returns the leaf's slot count. */
  final int freeLastLeaf(EntryVisitor visitor) {
    long node = root;
    for (int level = 0; level < height; level++) {
      path[level] = node;
      node = TreeNode.child(node, TreeNode.count(node) - 1);
    }
    int count = TreeNode.count(node);
    for (int i = 0; i < count; i++) {
      visitor.visit(TreeNode.item(TreeNode.leafSlot(node, i)));
    }
    size -= count;
    free(node, true);
    for (int level = height - 1; level >= 0; level--) {
      int left = TreeNode.count(path[level]) - 1;
      TreeNode.count(path[level], left);
      if (left > 0) {
        return count;
      }
      free(path[level], false);
    }
    root = 0;
    height = 0;
    return count;
  }

  private long newInner() {
    long inner = TreeNode.newInner(memory);
    nodeBytes += SlabAllocator.accountedBytes(TreeNode.innerBytes());
    return inner;
  }

  private static long leafBytes(int capacity) {
    return SlabAllocator.accountedBytes(TreeNode.leafBytes(capacity));
  }
}
