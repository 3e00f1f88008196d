package dev.millrace.aof;

/**
 * Slows the journal down to the speed of the disk. The allowed rate falls smoothly with the lag:
 * the segments that the disk has not taken, with fractions. So writers settle at the disk's rate,
 * and go on through one slow fsync (decision 0027).
 *
 * <pre>
 * lag                  ≤ 12   13    15    19.5   24     ≥ 27
 * segments per second   any   14     4     1     0.25   none (law L7)
 * </pre>
 *
 * <p>Owned by: journal thread.
 */
final class WritePace {
  /** A burst of this many segments is never slowed down. */
  static final int FREE_SEGMENTS = 12;

  /** With the segments of one {@link LogSyncer} batch, at most 32 are not reported as durable. */
  static final int LAG_SEGMENTS_MAX = 27;

  /** The journal may be ahead of the rate by this long, so that it need not pause at each write. */
  private static final double SLACK_SECONDS = 0.002;

  private static final double SECOND_NANOS = 1e9;

  private double owedSegments;
  private long checkedNanos;

  static double segmentsPerSecond(double lag) {
    return lag <= FREE_SEGMENTS
        ? Double.POSITIVE_INFINITY
        : Math.max(0, LAG_SEGMENTS_MAX - lag) / (lag - FREE_SEGMENTS);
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
