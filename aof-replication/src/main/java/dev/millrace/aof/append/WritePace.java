package dev.millrace.aof.append;

/**
 * Slows the journal down to the speed of the disk. The allowed rate falls smoothly with the lag:
 * the segments that the disk has not taken, with fractions. So writers settle at the disk's rate,
 * and go on through one slow fsync (decision 0027).
 *
 * <pre>
 * lag                  ≤ 14   14.25   15    18    22    26     ≥ 27
 * segments per second   any    16      4     1     0.5   0.33   none (law L7)
 * </pre>
 *
 * <p>Owned by: journal thread.
 */
final class WritePace {
  /** A burst of this many segments is never slowed down. */
  static final int FREE_SEGMENTS = 14;

  /** With the segments of one {@link LogSyncer} batch, at most 32 are not reported as durable. */
  static final int LAG_SEGMENTS_MAX = 27;

  /** The segments per second at one segment beyond the free ones. */
  private static final double FIRST_RATE = 4;

  /** The journal may be ahead of the rate by this long, so that it need not pause at each write. */
  private static final double SLACK_SECONDS = 0.002;

  private static final double SECOND_NANOS = 1e9;

  private double owedSegments;
  private long checkedNanos;

  static double segmentsPerSecond(double lag) {
    return lag <= FREE_SEGMENTS
        ? Double.POSITIVE_INFINITY
        : Math.clamp(LAG_SEGMENTS_MAX - lag, 0, 1) * FIRST_RATE / (lag - FREE_SEGMENTS);
  }

  /** Whether the next write may begin. */
  boolean allowsWrite(double lag, long nowNanos) {
    double rate = segmentsPerSecond(lag);
    double earned =
        lag <= FREE_SEGMENTS ? owedSegments : rate * (nowNanos - checkedNanos) / SECOND_NANOS;
    owedSegments = Math.max(0, owedSegments - earned);
    checkedNanos = nowNanos;
    return owedSegments < rate * SLACK_SECONDS;
  }

  /** Records a write that {@link #allowsWrite} has allowed. */
  void wrote(double segments) {
    owedSegments += segments;
  }
}
