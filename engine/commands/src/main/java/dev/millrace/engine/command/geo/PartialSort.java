package dev.millrace.engine.command.geo;

import dev.millrace.engine.memory.Longs;

/**
 * Sorts only the first N points by distance, leaving the rest unordered. Takes linear time for
 * small N.
 *
 * <p>This is the quicksort of J. L. Bentley and M. D. McIlroy, "Engineering a Sort Function"
 * (1993), recursing only into the needed partitions. Redis performs the same steps, so ties come
 * out in the same order.
 *
 * <p>Owned by: executor thread.
 */
final class PartialSort {
  private static final int INSERTION_MAX = 6;
  private static final int NINTHER_MIN = 41;

  private final Longs order;
  private final Longs distance;
  private final boolean farthestFirst;
  private final int wanted;

  private PartialSort(Longs order, Longs distance, boolean farthestFirst, int wanted) {
    this.order = order;
    this.distance = distance;
    this.farthestFirst = farthestFirst;
    this.wanted = wanted;
  }

  /**
   * Partially sorts the points.
   *
   * @param order the point indexes, rearranged in place
   * @param distance each point's distance as raw double bits
   * @param wanted number of leading points that must be sorted
   */
  static void sort(Longs order, Longs distance, boolean farthestFirst, int wanted) {
    new PartialSort(order, distance, farthestFirst, wanted).sort(0, (int) order.size());
  }

  private int compare(int i, int j) {
    double left = Double.longBitsToDouble(distance.get(order.get(i)));
    double right = Double.longBitsToDouble(distance.get(order.get(j)));
    return farthestFirst ? Double.compare(right, left) : Double.compare(left, right);
  }

  private void swap(int i, int j) {
    long kept = order.get(i);
    order.set(i, order.get(j));
    order.set(j, kept);
  }

  private void swap(int i, int j, int length) {
    for (int k = 0; k < length; k++) {
      swap(i + k, j + k);
    }
  }

  private void sort(int from, int to) {
    int start = from;
    while (to - start > INSERTION_MAX) {
      swap(start, pivot(start, to));
      // While partitioning, move elements that equal the pivot to the two ends of the range: before
      // equalLeft and after equalRight.
      int equalLeft = start + 1;
      int left = start + 1;
      int right = to - 1;
      int equalRight = to - 1;
      while (true) {
        for (int c; left <= right && (c = compare(left, start)) <= 0; left++) {
          if (c == 0) {
            swap(equalLeft++, left);
          }
        }
        for (int c; left <= right && (c = compare(right, start)) >= 0; right--) {
          if (c == 0) {
            swap(right, equalRight--);
          }
        }
        if (left > right) {
          break;
        }
        swap(left++, right--);
      }
      int smaller = left - equalLeft;
      int larger = equalRight - right;
      int moved = Math.min(equalLeft - start, smaller);
      swap(start, left - moved, moved);
      moved = Math.min(larger, to - equalRight - 1);
      swap(left, to - moved, moved);
      if (smaller > 1 && start < wanted) {
        sort(start, start + smaller);
      }
      if (larger <= 1 || to - larger >= wanted) {
        return;
      }
      start = to - larger;
    }
    for (int i = start + 1; i < to; i++) {
      for (int j = i; j > start && compare(j - 1, j) > 0; j--) {
        swap(j, j - 1);
      }
    }
  }

  private int pivot(int start, int to) {
    int length = to - start;
    int low = start;
    int middle = start + length / 2;
    int high = to - 1;
    if (length == INSERTION_MAX + 1) {
      return middle;
    }
    if (length >= NINTHER_MIN) {
      int step = length / 8;
      low = median(low, low + step, low + 2 * step);
      middle = median(middle - step, middle, middle + step);
      high = median(high - 2 * step, high - step, high);
    }
    return median(low, middle, high);
  }

  private int median(int a, int b, int c) {
    if (compare(a, b) < 0) {
      return compare(b, c) < 0 ? b : compare(a, c) < 0 ? c : a;
    }
    return compare(b, c) > 0 ? b : compare(a, c) < 0 ? a : c;
  }
}
