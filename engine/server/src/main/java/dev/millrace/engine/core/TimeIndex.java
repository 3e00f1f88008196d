package dev.millrace.engine.core;

/**
 * Marks of a replication offset and a time, ascending in both, in a ring of fixed size (L7). Its
 * owner chooses the clock, and which marks to drop when it is full. It allocates nothing.
 *
 * <p>Owned by: one thread.
 */
public final class TimeIndex {
  private final long[] offsets;
  private final long[] times;
  private int first;
  private int size;

  public TimeIndex(int capacity) {
    offsets = new long[capacity];
    times = new long[capacity];
  }

  public int size() {
    return size;
  }

  public boolean isFull() {
    return size == offsets.length;
  }

  public long offset(int mark) {
    return offsets[slot(mark)];
  }

  public long time(int mark) {
    return times[slot(mark)];
  }

  /** The number of marks at or before an offset, which is the index of the first mark after it. */
  public int countUpToOffset(long offset) {
    return countUpTo(offsets, offset);
  }

  /** The number of marks at or before a time. */
  public int countUpToTime(long time) {
    return countUpTo(times, time);
  }

  public void set(int mark, long offset, long time) {
    offsets[slot(mark)] = offset;
    times[slot(mark)] = time;
  }

  public void append(long offset, long time) {
    insert(size, offset, time);
  }

  /** Inserts before a mark. The index must not be full. */
  public void insert(int mark, long offset, long time) {
    for (int i = size++; i > mark; i--) {
      set(i, offset(i - 1), time(i - 1));
    }
    set(mark, offset, time);
  }

  public void remove(int mark) {
    size--;
    for (int i = mark; i < size; i++) {
      set(i, offset(i + 1), time(i + 1));
    }
  }

  /** Keeps only the first {@code count} marks. */
  public void truncate(int count) {
    size = count;
  }

  /** Of the marks at or before an offset, keeps only the newest. */
  public void dropBefore(long offset) {
    while (size > 1 && offset(1) <= offset) {
      first = slot(1);
      size--;
    }
  }

  private int countUpTo(long[] values, long limit) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (values[slot(middle)] <= limit) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private int slot(int mark) {
    int slot = first + mark;
    return slot < offsets.length ? slot : slot - offsets.length;
  }
}
