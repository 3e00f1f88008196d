package dev.millrace.engine.admin.latency;

/**
 * A histogram of durations up to about 17 seconds. Each power of two is split into 32 buckets,
 * which gives a precision of about 3%.
 *
 * <p>Owned by: executor thread.
 */
public final class LatencyHistogram {
  private static final int SUB_BITS = 5;
  private static final int SUB_BUCKETS = 1 << SUB_BITS;
  private static final int UNIT_BITS = 10;
  private static final int POWERS = 24;
  private static final int BUCKETS = (POWERS + 1) * SUB_BUCKETS;

  private final long[] counts = new long[BUCKETS];
  private long total;

  /** Counts one duration. */
  void record(long nanos) {
    counts[index(nanos)]++;
    total++;
  }

  // Returns the bucket for a duration. Below 1024 ns, all buckets have the same width.
  private static int index(long nanos) {
    long value = Math.max(0, nanos);
    if (value < 1L << UNIT_BITS) {
      return (int) (value >>> (UNIT_BITS - SUB_BITS));
    }
    int power = 63 - Long.numberOfLeadingZeros(value);
    if (power - UNIT_BITS >= POWERS) {
      return BUCKETS - 1;
    }
    int sub = (int) (value >>> (power - SUB_BITS)) & (SUB_BUCKETS - 1);
    return (power - UNIT_BITS + 1) * SUB_BUCKETS + sub;
  }

  /** Largest duration that falls into a bucket. */
  private static long highest(int index) {
    int row = index / SUB_BUCKETS;
    int sub = index % SUB_BUCKETS;
    if (row == 0) {
      return ((long) (sub + 1) << (UNIT_BITS - SUB_BITS)) - 1;
    }
    int power = UNIT_BITS + row - 1;
    return (1L << power) + ((long) (sub + 1) << (power - SUB_BITS)) - 1;
  }

  long total() {
    return total;
  }

  /** A duration that {@code percentile} percent of the values do not exceed. */
  public long percentileNanos(double percentile) {
    long wanted = Math.max(1, (long) Math.ceil(percentile / 100 * total));
    long seen = 0;
    for (int i = 0; i < BUCKETS; i++) {
      seen += counts[i];
      if (seen >= wanted) {
        return highest(i);
      }
    }
    return 0;
  }

  /**
   * The callback of {@link #powers}. It is called once for each non-empty power-of-two range of
   * durations.
   */
  @FunctionalInterface
  interface PowerVisitor {
    /**
     * Reports one range of the histogram.
     *
     * @param micros the upper bound of the range, in microseconds
     * @param cumulative the number of durations in this range and all lower ranges
     */
    void count(long micros, long cumulative);
  }

  /**
   * Reports the cumulative count for each non-empty power-of-two range; returns the number of
   * ranges.
   */
  int powers(PowerVisitor visitor) {
    int ranges = 0;
    long cumulative = 0;
    for (int row = 0; row <= POWERS; row++) {
      long inRow = 0;
      for (int sub = 0; sub < SUB_BUCKETS; sub++) {
        inRow += counts[row * SUB_BUCKETS + sub];
      }
      if (inRow > 0) {
        cumulative += inRow;
        ranges++;
        // Monitoring tools identify a bucket by its upper bound, so the bound must match Redis's.
        // Redis reports a bound that is 1/128 larger than the exact power of two.
        long power = 1L << (UNIT_BITS + row);
        visitor.count((power + power / 128 - 1) / 1000, cumulative);
      }
    }
    return ranges;
  }
}
