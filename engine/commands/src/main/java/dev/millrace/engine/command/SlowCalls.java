package dev.millrace.engine.command;

/**
 * The number and duration of calls that entered the slow log.
 *
 * <p>Owned by: executor thread.
 */
public final class SlowCalls {
  private long count;
  private long longestNanos;
  private long totalNanos;

  /** Counts a call. */
  public void add(long nanos) {
    count++;
    longestNanos = Math.max(longestNanos, nanos);
    totalNanos += nanos;
  }

  public long count() {
    return count;
  }

  public double longestMillis() {
    return longestNanos / 1e6;
  }

  public double totalMillis() {
    return totalNanos / 1e6;
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  public void reset() {
    count = 0;
    longestNanos = 0;
    totalNanos = 0;
  }
}
