package dev.millrace.engine.persistence;

import dev.millrace.engine.core.TimeIndex;

/**
 * Tracks the age of the stream bytes that a consumer, such as the journal, has not reached yet. It
 * may overestimate an age by {@code grainNanos}, or by more when all marks are in use, but never
 * underestimates it. Does not allocate.
 *
 * <p>Owned by: executor thread.
 */
final class StreamAge {
  private final long grainNanos;

  // The bytes from a mark's offset on were appended at its time or later.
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
   * The age of the byte at {@code reached}, which must not decrease; 0 at the end of the stream.
   */
  long nanosAt(long reached, long nowNanos) {
    if (reached >= end) {
      marks.truncate(0);
    }
    marks.dropBefore(reached);
    return marks.size() == 0 ? 0 : nowNanos - marks.time(0);
  }
}
