package dev.millrace.engine.struct;

import dev.millrace.engine.memory.CacheLines;

/**
 * Prefetches the paths of many searches in {@link Tree}s. The searches descend together, one level
 * at a time, so that their cache misses overlap.
 *
 * <p>Owned by: one thread.
 */
public final class TreePaths {
  private static final int PATHS_MAX = 128;

  private final CacheLines lines = new CacheLines();
  private final long[] nodes = new long[PATHS_MAX];
  private final long[] prefixes = new long[PATHS_MAX];
  private final int[] heights = new int[PATHS_MAX];
  private int count;
  private int heightMax;

  /**
   * Adds a search in a tree saved by {@link Tree#store}, which must not change until {@link #load}.
   */
  public void add(long state, long prefix) {
    if (count == PATHS_MAX) {
      load();
    }
    int height = Tree.storedHeight(state);
    if (height > 0) {
      nodes[count] = Tree.storedRoot(state);
      prefixes[count] = prefix;
      heights[count] = height;
      heightMax = Math.max(heightMax, height);
      count++;
    }
  }

  /** Loads the paths that were added. */
  public void load() {
    for (; heightMax > 0; heightMax--) {
      for (int i = 0; i < count; i++) {
        if (heights[i] >= heightMax) {
          descend(i, heightMax == 1);
        }
      }
      lines.load();
    }
    count = 0;
  }

  private void descend(int path, boolean toLeaf) {
    long inner = nodes[path];
    // Counts instead of searching, because the CPU cannot predict the branches of a search.
    int index = 0;
    long wanted = prefixes[path] >> 1;
    for (int slot = TreeNode.count(inner) - 1; slot > 0; slot--) {
      index += (int) (~(wanted - (TreeNode.prefix(TreeNode.innerSlot(inner, slot)) >> 1)) >>> 63);
    }
    long child = TreeNode.child(inner, index);
    nodes[path] = child;
    lines.add(
        child,
        child
            + (toLeaf
                ? TreeNode.leafBytes((int) TreeNode.subtreeSize(inner, index))
                : TreeNode.innerBytes()));
  }
}
