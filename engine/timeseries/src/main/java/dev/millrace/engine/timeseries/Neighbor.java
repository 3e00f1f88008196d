package dev.millrace.engine.timeseries;

import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.SampleScan;
import dev.millrace.engine.timeseries.store.Series;

/**
 * Finds the nearest sample that is a number, on one side of a time. It remembers the last answer,
 * because consecutive empty buckets have the same neighbors.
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
      exists = search();
      if (exists) {
        validFrom = Math.min(at, time);
        validTo = Math.max(at, time);
      }
    }
    return exists;
  }

  private boolean search() {
    scan.open(series, Math.max(validFrom, Series.retainedFrom(series)), validTo, side);
    while (scan.next()) {
      limits.scanned(scan.takeDecoded());
      for (int i = 0; i < scan.samples.size(); i++) {
        time = scan.samples.time(i);
        value = scan.samples.value(i);
        if (!Double.isNaN(value)) {
          return true;
        }
      }
    }
    return false;
  }
}
