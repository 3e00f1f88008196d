package dev.millrace.engine.core;

import org.jspecify.annotations.Nullable;

/**
 * Maps replication offsets to times on the monotonic clock.
 *
 * <p>The table of (offset, time) entries has a fixed size (law L7), but can cover any period. When
 * it is full, it is thinned out: recent entries stay close together, and older ones get further
 * apart. The computed age of an offset is therefore off by only a few percent.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamTimes {
  private static final int MARKS = 512;

  /** Records that the replication offset was at most {@code offset} at the time {@code nanos}. */
  public record Mark(long offset, long nanos) {}

  // (Replication offset, time) pairs. A period without writes is stored as two pairs with the same
  // offset: one for its start and one for its end.
  private final TimeIndex marks = new TimeIndex(MARKS);

  /**
   * Records the replication offset at a point in time. Entries may arrive in any order. Redundant
   * entries are dropped.
   */
  public void add(long offset, long atNanos) {
    int index = marks.countUpToOffset(offset);
    if (index > 0 && marks.time(index - 1) - atNanos >= 0) {
      return;
    }
    while (index < marks.size() && marks.time(index) - atNanos <= 0) {
      marks.remove(index);
    }
    if (index > 1 && marks.offset(index - 2) == offset) {
      marks.set(index - 1, offset, atNanos);
      return;
    }
    if (marks.isFull()) {
      marks.remove(leastUseful(Math.max(atNanos, marks.time(marks.size() - 1))));
      index = marks.countUpToOffset(offset);
    }
    marks.insert(index, offset, atNanos);
  }

  /**
   * Discards the entries at or after {@code offset}, because the replication history diverged
   * there.
   */
  public void discardFrom(long offset) {
    marks.truncate(marks.countUpToOffset(offset - 1));
  }

  /**
   * Returns the minimum age of the byte at {@code offset} in the replication stream. That is the
   * time since a higher offset was first recorded, or 0 if none has been.
   */
  public long nanosAtLeast(long offset, long nowNanos) {
    int next = marks.countUpToOffset(offset);
    return next == marks.size() ? 0 : Math.max(0, nowNanos - marks.time(next));
  }

  /**
   * Returns the maximum age of the byte at {@code offset} in the replication stream; -1 if unknown.
   */
  public long nanosAtMost(long offset, long nowNanos) {
    int next = marks.countUpToOffset(offset);
    return next == 0 ? -1 : Math.max(0, nowNanos - marks.time(next - 1));
  }

  /** Returns the newest entry at or before {@code offset}, or null. */
  @Nullable Mark newestUpTo(long offset) {
    int next = marks.countUpToOffset(offset);
    return next == 0 ? null : new Mark(marks.offset(next - 1), marks.time(next - 1));
  }

  /** The highest recorded offset, or -1 if none is recorded. */
  long lastOffset() {
    return marks.size() == 0 ? -1 : marks.offset(marks.size() - 1);
  }

  private int leastUseful(long nowNanos) {
    int least = 1;
    double leastShare = Double.MAX_VALUE;
    for (int i = 1; i < marks.size() - 1; i++) {
      double share =
          (double) (marks.time(i + 1) - marks.time(i - 1)) / Math.max(1, nowNanos - marks.time(i));
      if (share < leastShare) {
        least = i;
        leastShare = share;
      }
    }
    return least;
  }
}
