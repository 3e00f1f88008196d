package dev.millrace.engine.core;

import org.jspecify.annotations.Nullable;

/**
 * Maps replication offsets to times over an unlimited period, in bounded memory (L7). When full, it
 * drops the mark that adds the least precision relative to its age, which widens the reported
 * bounds by a few percent. Times come from the monotonic clock.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamTimes {
  private static final int MARKS = 512;

  /** At {@code nanos} the stream did not extend beyond {@code offset}. */
  public record Mark(long offset, long nanos) {}

  // An offset at which the stream paused has a mark for each end of the pause.
  private final TimeIndex marks = new TimeIndex(MARKS);

  /** Adds a mark; marks may arrive in any order. A mark that is implied by another is dropped. */
  public void add(long offset, long atNanos) {
    int place = marks.countUpToOffset(offset);
    if (place > 0 && marks.time(place - 1) - atNanos >= 0) {
      return;
    }
    while (place < marks.size() && marks.time(place) - atNanos <= 0) {
      marks.remove(place);
    }
    if (place > 1 && marks.offset(place - 2) == offset) {
      marks.set(place - 1, offset, atNanos);
      return;
    }
    if (marks.isFull()) {
      marks.remove(leastUseful(Math.max(atNanos, marks.time(marks.size() - 1))));
      place = marks.countUpToOffset(offset);
    }
    marks.insert(place, offset, atNanos);
  }

  /** Discards the marks at or after {@code offset}, where the replication history has changed. */
  public void forgetFrom(long offset) {
    marks.truncate(marks.countUpToOffset(offset - 1));
  }

  /** A lower bound of how long ago the byte at {@code offset} was written; 0 at the end. */
  public long nanosAtLeast(long offset, long nowNanos) {
    int next = marks.countUpToOffset(offset);
    return next == marks.size() ? 0 : Math.max(0, nowNanos - marks.time(next));
  }

  /** An upper bound of how long ago the stream ended at {@code offset}; -1 if there is none. */
  public long nanosAtMost(long offset, long nowNanos) {
    int next = marks.countUpToOffset(offset);
    return next == 0 ? -1 : Math.max(0, nowNanos - marks.time(next - 1));
  }

  /** The newest mark that is not beyond {@code offset}. */
  @Nullable Mark newestUpTo(long offset) {
    int next = marks.countUpToOffset(offset);
    return next == 0 ? null : new Mark(marks.offset(next - 1), marks.time(next - 1));
  }

  /** The offset of the newest mark; -1 if there are no marks. */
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
