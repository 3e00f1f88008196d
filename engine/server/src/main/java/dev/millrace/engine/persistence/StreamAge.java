package dev.millrace.engine.persistence;

/**
 * How long ago each part of the stream was appended, as far as a follower of it, such as the
 * journal, has not reached that part yet. It may overestimate an age by one grain, or by more when
 * all its marks are in use, and never underestimates one. It allocates nothing.
 *
 * <p>Owned by: executor thread.
 */
final class StreamAge {
  private final long grainNanos;

  // A ring: the bytes from offsets[i] on were appended at nanos[i] or later.
  private final long[] offsets;
  private final long[] nanos;
  private int first;
  private int count;
  private long end;

  StreamAge(long grainNanos, int marks) {
    this.grainNanos = grainNanos;
    this.offsets = new long[marks];
    this.nanos = new long[marks];
  }

  /** The stream now ends at {@code offset}, which is lower than before if it has restarted. */
  void appended(long offset, long nowNanos) {
    if (offset < end) {
      count = 0;
    } else if (offset > end
        && count < offsets.length
        && (count == 0 || nowNanos - nanos[slot(count - 1)] >= grainNanos)) {
      offsets[slot(count)] = end;
      nanos[slot(count)] = nowNanos;
      count++;
    }
    end = offset;
  }

  /** The age of the byte at {@code reached}, which never moves back; 0 at the end of the stream. */
  long nanosAt(long reached, long nowNanos) {
    if (reached >= end) {
      count = 0;
    }
    while (count > 1 && offsets[slot(1)] <= reached) {
      first = slot(1);
      count--;
    }
    return count == 0 ? 0 : nowNanos - nanos[first];
  }

  private int slot(int index) {
    return (first + index) % offsets.length;
  }
}
