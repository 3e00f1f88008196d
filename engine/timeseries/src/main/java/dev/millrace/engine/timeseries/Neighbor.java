package dev.millrace.engine.timeseries;

import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.SampleScan;
import dev.millrace.engine.timeseries.store.Series;

/**
 * Finds the nearest sample that is a number, on one side of a time. It remembers the last answer,
 * because consecutive empty buckets have the same neighbors, and the last chunk, so that a query
 * decodes each chunk about once.
 *
 * <p>Owned by: executor thread.
 */
final class Neighbor {
  long time;
  double value;
  private final SampleScan scan;
  private final Direction side;
  private final QueryLimits limits;
  private long series;
  private boolean exists;
  private boolean hasChunk;

  // The times for which the last answer holds.
  private long validFrom;
  private long validTo;

  Neighbor(SampleScan scan, Direction side, QueryLimits limits) {
    this.scan = scan;
    this.side = side;
    this.limits = limits;
  }

  void open(long queried) {
    series = queried;
    hasChunk = false;
    validFrom = Long.MAX_VALUE;
    validTo = -1;
  }

  /**
   * Sets the time and the value of the sample nearest to {@code at}, inclusive, or returns false.
   */
  boolean find(long at) {
    if (at < validFrom || at > validTo) {
      validFrom = side == Direction.FORWARD ? at : 0;
      validTo = side == Direction.FORWARD ? Long.MAX_VALUE : at;
      exists = search(at);
      if (exists) {
        validFrom = Math.min(at, time);
        validTo = Math.max(at, time);
      }
    }
    return exists;
  }

  /** The index of the first decoded sample that lies on this side of a time. */
  private int indexFrom(long at) {
    int low = 0;
    for (int high = scan.samples.size(); low < high; ) {
      int middle = (low + high) >>> 1;
      if (precedes(scan.samples.time(middle), at)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private boolean precedes(long one, long other) {
    return side == Direction.FORWARD ? one < other : one > other;
  }

  private boolean search(long at) {
    if (!hasChunk || precedes(at, scan.samples.time(0)) || indexFrom(at) == scan.samples.size()) {
      hasChunk =
          scan.open(series, Series.retainedFrom(series), Long.MAX_VALUE, side)
              .seek(series, at)
              .next();
    }
    for (; hasChunk; hasChunk = scan.next()) {
      for (int i = indexFrom(at); i < scan.samples.size(); i++) {
        time = scan.samples.time(i);
        value = scan.samples.value(i);
        if (!Double.isNaN(value)) {
          return true;
        }
        limits.scanned(1);
      }
    }
    return false;
  }
}
