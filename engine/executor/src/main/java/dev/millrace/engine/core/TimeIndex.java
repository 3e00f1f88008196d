package dev.millrace.engine.core;

/**
 * A fixed-size ring buffer (law L7) of (replication offset, time) pairs, called marks. The marks
 * are sorted by both offset and time. The caller decides which clock to use, and which marks to
 * drop when the buffer is full. No operation allocates.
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

  /**
   * Counts the entries at or before an offset. The result is also the index of the first later
   * entry.
   */
  public int countUpToOffset(long offset) {
    return countUpTo(offsets, offset);
  }

  /** Counts the entries at or before a time. */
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

  /**
   * Inserts an entry at position {@code mark}, shifting the later entries. The buffer must not be
   * full.
   */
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

  /** Keeps only the first {@code count} entries. */
  public void truncate(int count) {
    size = count;
  }

  /**
   * Drops the entries that are not needed to look up {@code offset} or any later offset. For
   * example, with entries at 10, 20 and 30, {@code dropBefore(25)} drops only 10.
   */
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
