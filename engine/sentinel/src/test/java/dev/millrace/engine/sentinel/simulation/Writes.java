package dev.millrace.engine.sentinel.simulation;

import java.util.Arrays;

/**
 * Tracks the writes of a simulation, to tell whether two servers have the same data or have
 * diverged. Each write has an ID and points to the write before it, so the writes form a tree, like
 * Git commits. A dataset is identified by the ID of its last write. The empty dataset has the ID 0.
 */
final class Writes {
  private int[] parents = new int[256];
  private int[] sizes = new int[256];
  private int count;

  /**
   * Records a new write on top of the given dataset. Returns the ID of the write, which also
   * identifies the resulting dataset.
   */
  int write(int dataset) {
    if (++count == parents.length) {
      parents = Arrays.copyOf(parents, 2 * count);
      sizes = Arrays.copyOf(sizes, 2 * count);
    }
    parents[count] = dataset;
    sizes[count] = sizes[dataset] + 1;
    return count;
  }

  /** How many writes a dataset has. */
  int size(int dataset) {
    return sizes[dataset];
  }

  /**
   * Returns whether a dataset includes a write. Both arguments are write IDs, because a dataset is
   * identified by its last write.
   */
  boolean has(int dataset, int write) {
    int at = dataset;
    while (at > write) {
      at = parents[at];
    }
    return at == write;
  }
}
