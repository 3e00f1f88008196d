package dev.millrace.engine.persistence;

import dev.millrace.engine.core.TimeIndex;

/**
 * How long ago each part of the stream was appended, as far as a follower of it, such as the
 * journal, has not reached that part yet. It may overestimate an age by one grain, or by more when
 * all its marks are in use, and never underestimates one. It allocates nothing.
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

  /** The stream now ends at {@code offset}, which is lower than before if it has restarted. */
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

  /** The age of the byte at {@code reached}, which never moves back; 0 at the end of the stream. */
  long nanosAt(long reached, long nowNanos) {
    if (reached >= end) {
      marks.truncate(0);
    }
    marks.dropBefore(reached);
    return marks.size() == 0 ? 0 : nowNanos - marks.time(0);
  }
}
