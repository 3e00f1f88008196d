package dev.millrace.engine.simulation;

import java.util.Arrays;

/**
 * Models the writes of a simulation as a tree, in which each write points to the previous write. A
 * dataset is represented by the ID of its last write, or by 0 if it is empty. The tree shows
 * whether two servers have the same data or have diverged.
 */
public final class Writes {
  private int[] before = new int[256];
  private int[] sizes = new int[256];
  private int count;

  /** Appends a write to a dataset and returns the resulting dataset. */
  public int write(int dataset) {
    if (++count == before.length) {
      before = Arrays.copyOf(before, 2 * count);
      sizes = Arrays.copyOf(sizes, 2 * count);
    }
    before[count] = dataset;
    sizes[count] = sizes[dataset] + 1;
    return count;
  }

  /** How many writes a dataset has. */
  public int size(int dataset) {
    return sizes[dataset];
  }

  /** Whether the dataset contains the write. */
  public boolean has(int dataset, int write) {
    int at = dataset;
    while (at > write) {
      at = before[at];
    }
    return at == write;
  }
}
