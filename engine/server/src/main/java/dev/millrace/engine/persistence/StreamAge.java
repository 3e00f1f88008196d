package dev.millrace.engine.persistence;

import dev.millrace.engine.core.TimeIndex;

/**
 * Tracks the age of the oldest replication stream byte that a consumer, such as the journal, has
 * not processed. The age is never underestimated. It may be overestimated by {@code grainNanos}, or
 * by more when the time index is full. Does not allocate.
 *
 * <p>Owned by: executor thread.
 */
final class StreamAge {
  private final long grainNanos;

  // A mark (offset, time) says that the bytes from that offset on are no older than that time.
  private final TimeIndex marks;
  private long end;

  StreamAge(long grainNanos, int capacity) {
    this.grainNanos = grainNanos;
    this.marks = new TimeIndex(capacity);
  }

  /** Records the new end of the stream, which may be lower after a stream restart. */
  void appended(long offset, long nowNanos) {
    if (offset < end) {
      marks.truncate(0);
    } else if (offset > end
        && !marks.isFull()
        && (marks.size() == 0 || nowNanos - marks.time(marks.size() - 1) >= grainNanos)) {
      marks.append(end, nowNanos);
    }
    end = offset;
  }

  /**
   * Returns how long ago the byte at offset {@code reached} was appended. Returns 0 if that offset
   * is the end of the stream. The offset must not decrease between calls.
   */
  long nanosAt(long reached, long nowNanos) {
    if (reached >= end) {
      marks.truncate(0);
    }
    marks.dropBefore(reached);
    return marks.size() == 0 ? 0 : nowNanos - marks.time(0);
  }
}
