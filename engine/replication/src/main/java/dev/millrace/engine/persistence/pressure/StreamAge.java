package dev.millrace.engine.persistence.pressure;

import dev.millrace.engine.core.TimeIndex;

/**
 * Measures how far, in time, a consumer such as the journal lags behind the replication stream. The
 * lag is the age of the oldest byte that the consumer has not processed. It is never
 * underestimated. It may be overestimated by the sampling interval {@code resolutionNanos}, or by
 * more once the sample buffer is full. Does not allocate.
 *
 * <p>Owned by: executor thread.
 */
final class StreamAge {
  private final long resolutionNanos;

  // Samples of the form (offset, time). The bytes from that offset on were appended at that time or
  // later.
  private final TimeIndex marks;
  private long end;

  StreamAge(long resolutionNanos, int capacity) {
    this.resolutionNanos = resolutionNanos;
    this.marks = new TimeIndex(capacity);
  }

  /**
   * Records the replication stream's current end offset. The offset can go down, for example after
   * a full sync.
   */
  void appended(long offset, long nowNanos) {
    if (offset < end) {
      marks.truncate(0);
    } else if (offset > end
        && !marks.isFull()
        && (marks.size() == 0 || nowNanos - marks.time(marks.size() - 1) >= resolutionNanos)) {
      marks.append(end, nowNanos);
    }
    end = offset;
  }

  /**
   * Returns how long ago the byte at offset {@code reached} was appended, or 0 if that offset is
   * the end of the stream. The offset must not decrease between calls.
   */
  long nanosAt(long reached, long nowNanos) {
    if (reached >= end) {
      marks.truncate(0);
    }
    marks.dropBefore(reached);
    return marks.size() == 0 ? 0 : nowNanos - marks.time(0);
  }
}
