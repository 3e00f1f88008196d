package dev.millrace.engine.keyspace;

/**
 * The {@code active-defrag-*} settings, and Redis's formulas for when and how hard to defragment.
 *
 * <p><em>Waste</em> is the memory that defragmentation could free by emptying sparsely used slabs.
 * <em>Effort</em> is the percentage of executor time spent on defragmentation.
 *
 * @param enabled {@code activedefrag}
 * @param ignoreBytes minimum waste to start a pass
 * @param thresholdLower minimum waste to start a pass, as a percentage of used memory
 * @param thresholdUpper the waste percentage at which the effort reaches {@code cycleMax}
 * @param cycleMin minimum effort
 * @param cycleMax maximum effort while memory is within {@code maxmemoryBytes}
 * @param maxScanFields roughly how many memory blocks of one value are examined per step
 * @param maxmemoryBytes 0 for no limit
 */
public record DefragPolicy(
    boolean enabled,
    long ignoreBytes,
    int thresholdLower,
    int thresholdUpper,
    int cycleMin,
    int cycleMax,
    long maxScanFields,
    long maxmemoryBytes) {
  /** A policy that disables defragmentation. */
  public static final DefragPolicy OFF = new DefragPolicy(false, 1, 0, 0, 1, 1, 1, 0);

  // Defragmentation gets extra CPU time when fragmentation pushes memory usage above maxmemory. The
  // increase starts at 5 % above maxmemory, and reaches its maximum at 20 % above.
  private static final int EXCESS_LOWER = 5;
  private static final int EXCESS_UPPER = 20;

  private static final int EXCESS_FACTOR = 3;
  private static final int EXCESS_EFFORT_MAX = 90;

  /** Whether this many fragmented bytes justify a defragmentation pass. */
  boolean shouldStart(long wasteBytes, long usedBytes) {
    return enabled && wasteBytes >= ignoreBytes && percent(wasteBytes, usedBytes) >= thresholdLower;
  }

  /**
   * Returns the percentage of executor time to spend on defragmentation. The result is normally at
   * most {@code cycleMax}, but clients can fragment memory too fast for that limit. If
   * fragmentation pushes the process above {@code maxmemory}, the result may therefore be higher:
   * slower commands are better than an OOM kill.
   */
  int effortPercent(long wasteBytes, long usedBytes, long reservedBytes) {
    double waste = percent(wasteBytes, usedBytes);
    int effort = interpolate(waste, thresholdLower, thresholdUpper, cycleMin, cycleMax);
    if (maxmemoryBytes <= 0) {
      return effort;
    }
    double excess = percent(Math.min(wasteBytes, reservedBytes - maxmemoryBytes), maxmemoryBytes);
    int effortMax = Math.min(EXCESS_FACTOR * cycleMax, EXCESS_EFFORT_MAX);
    return Math.max(effort, interpolate(excess, EXCESS_LOWER, EXCESS_UPPER, 0, effortMax));
  }

  private static double percent(long part, long whole) {
    return 100.0 * part / Math.max(1, whole);
  }

  private static int interpolate(double x, int fromX, int toX, int fromY, int toY) {
    double share = x >= toX ? 1 : x <= fromX ? 0 : (x - fromX) / (toX - fromX);
    return Math.max(fromY, (int) (fromY + share * (toY - fromY)));
  }
}
