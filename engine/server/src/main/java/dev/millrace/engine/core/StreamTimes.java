package dev.millrace.engine.core;

import org.jspecify.annotations.Nullable;

/**
 * Where the replication stream ended at which time, however long ago, in bounded memory (L7). When
 * it is full, it drops the mark that matters least for its age, which widens the bounds that it
 * gives by a few percent. Times are readings of the monotonic clock.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamTimes {
  private static final int MARKS = 512;

  /** At {@code nanos} the stream did not extend beyond {@code offset}. */
  public record Mark(long offset, long nanos) {}

  // Ascending in both. An offset at which the stream paused has a mark for each end of the pause.
  private final long[] offsets = new long[MARKS];
  private final long[] nanos = new long[MARKS];
  private int count;

  /** Adds a mark, in any order. One that says less than another is dropped. */
  public void add(long offset, long atNanos) {
    int place = firstBeyond(offset);
    if (place > 0 && nanos[place - 1] - atNanos >= 0) {
      return;
    }
    while (place < count && nanos[place] - atNanos <= 0) {
      remove(place);
    }
    if (place > 1 && offsets[place - 2] == offset) {
      nanos[place - 1] = atNanos;
      return;
    }
    if (count == MARKS) {
      remove(leastUseful(Math.max(atNanos, nanos[count - 1])));
      place = firstBeyond(offset);
    }
    System.arraycopy(offsets, place, offsets, place + 1, count - place);
    System.arraycopy(nanos, place, nanos, place + 1, count - place);
    offsets[place] = offset;
    nanos[place] = atNanos;
    count++;
  }

  /** Forgets the marks at {@code offset} and beyond, where the stream has become another one. */
  public void forgetFrom(long offset) {
    count = firstBeyond(offset - 1);
  }

  /** A lower bound of how long ago the byte at {@code offset} was written; 0 at the end. */
  public long nanosAtLeast(long offset, long nowNanos) {
    int next = firstBeyond(offset);
    return next == count ? 0 : Math.max(0, nowNanos - nanos[next]);
  }

  /** An upper bound of how long ago the stream ended at {@code offset}; -1 if there is none. */
  public long nanosAtMost(long offset, long nowNanos) {
    int next = firstBeyond(offset);
    return next == 0 ? -1 : Math.max(0, nowNanos - nanos[next - 1]);
  }

  /** The newest mark that is not beyond {@code offset}. */
  @Nullable Mark newestUpTo(long offset) {
    int next = firstBeyond(offset);
    return next == 0 ? null : new Mark(offsets[next - 1], nanos[next - 1]);
  }

  /** The offset of the newest mark; -1 without one. */
  long lastOffset() {
    return count == 0 ? -1 : offsets[count - 1];
  }

  private int firstBeyond(long offset) {
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (offsets[middle] <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private int leastUseful(long nowNanos) {
    int least = 1;
    double leastShare = Double.MAX_VALUE;
    for (int i = 1; i < count - 1; i++) {
      double share = (double) (nanos[i + 1] - nanos[i - 1]) / Math.max(1, nowNanos - nanos[i]);
      if (share < leastShare) {
        least = i;
        leastShare = share;
      }
    }
    return least;
  }

  private void remove(int index) {
    count--;
    System.arraycopy(offsets, index + 1, offsets, index, count - index);
    System.arraycopy(nanos, index + 1, nanos, index, count - index);
  }
}
