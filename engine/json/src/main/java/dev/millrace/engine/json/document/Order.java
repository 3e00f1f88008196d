package dev.millrace.engine.json.document;

import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;

/**
 * An off-heap list of (document position, index) pairs that can be sorted by position.
 *
 * <p>Owned by: one thread.
 */
public final class Order implements AutoCloseable {

  private final Text keys = new Text();
  private boolean isSorted = true;

  public void clear() {
    keys.clear();
    isSorted = true;
  }

  public void add(int position, int index) {
    long key = (long) position << Integer.SIZE | index;
    isSorted &= count() == 0 || key(count() - 1) <= key;
    Memory.putLong(keys.extend(Long.BYTES), key);
  }

  /**
   * Sorts by position, and then by index. Most lists are in order already; others get a heapsort.
   */
  public void sort() {
    if (isSorted) {
      return;
    }
    for (int rank = count() / 2 - 1; rank >= 0; rank--) {
      sink(key(rank), rank, count());
    }
    for (int end = count() - 1; end > 0; end--) {
      long last = key(end);
      put(end, key(0));
      sink(last, 0, end);
    }
    isSorted = true;
  }

  private void sink(long key, int rank, int end) {
    for (int child = 2 * rank + 1; child < end; child = 2 * rank + 1) {
      child += child + 1 < end && key(child + 1) > key(child) ? 1 : 0;
      if (key(child) <= key) {
        break;
      }
      put(rank, key(child));
      rank = child;
    }
    put(rank, key);
  }

  private long key(int rank) {
    return Memory.getLong(keys.address() + (long) rank * Long.BYTES);
  }

  private void put(int rank, long key) {
    Memory.putLong(keys.address() + (long) rank * Long.BYTES, key);
  }

  public int count() {
    return keys.length() / Long.BYTES;
  }

  public int index(int rank) {
    return (int) key(rank);
  }

  public int position(int rank) {
    return (int) (key(rank) >>> Integer.SIZE);
  }

  /**
   * Binary search: returns the rank of the first entry whose position is at least the given
   * position.
   */
  public int rankOf(int position) {
    int low = 0;
    for (int high = count(); low < high; ) {
      int middle = (low + high) >>> 1;
      if (position(middle) < position) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Whether the sorted list has this position. */
  public boolean contains(int position) {
    int rank = rankOf(position);
    return rank < count() && position(rank) == position;
  }

  @Override
  public void close() {
    keys.close();
  }
}
