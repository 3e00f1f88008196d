package dev.millrace.aof.core;

import org.jspecify.annotations.Nullable;

/**
 * Looks up offsets in one list of segments in logarithmic time. INFO does so several times for each
 * replica, on the executor.
 *
 * <p>Immutable.
 */
public final class SegmentIndex {
  private final Segment[] segments;

  /** The bytes that compression saves in all segments before each index. */
  private final long[] savedBefore;

  public SegmentIndex(Segment[] segments) {
    this.segments = segments;
    this.savedBefore = new long[segments.length];
    for (int i = 1; i < segments.length; i++) {
      savedBefore[i] = savedBefore[i - 1] + segments[i - 1].savedBytes();
    }
  }

  /** Whether this is the index of that very array. */
  @SuppressWarnings("ReferenceEquality") // every change of the segments makes a new array
  boolean isOf(Segment[] all) {
    return segments == all;
  }

  /** Returns the segment that contains the offset, or null if the offset precedes all segments. */
  public @Nullable Segment find(long offset) {
    int index = indexOf(offset);
    return index < 0 ? null : segments[index];
  }

  /** The disk usage of the range {@code [from, to)}; partial segments are prorated. */
  public long storedBytes(long from, long to) {
    return from >= to ? 0 : to - from - (savedUpTo(to) - savedUpTo(from));
  }

  private long savedUpTo(long offset) {
    int index = indexOf(offset);
    if (index < 0) {
      return 0;
    }
    Segment segment = segments[index];
    double share = (double) (offset - segment.start()) / Math.max(1, segment.content().bytes());
    return savedBefore[index] + (long) (segment.savedBytes() * Math.min(1, share));
  }

  /** The index of the last segment that starts at or before the offset, or -1. */
  private int indexOf(long offset) {
    int low = 0;
    int high = segments.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (segments[middle].start() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }
}
