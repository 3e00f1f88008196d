package dev.millrace.engine.replication.forecast;

/**
 * Measures how fast a value grows, such as the replication offset or a replica's lag. To measure
 * how fast a value shrinks, pass in its negative.
 *
 * <p>The rate is the higher of two averages: over five seconds and over one minute. It therefore
 * rises quickly in a burst, and stays up during a short pause.
 *
 * <p>Owned by: executor thread.
 */
public final class WriteRate {
  private static final int SHORT_SECONDS = 5;
  private static final int LONG_SECONDS = 60;
  private static final int SAMPLES = LONG_SECONDS + 1;
  private static final long SECOND_MILLIS = 1000;

  private final long[] offsets = new long[SAMPLES];
  private final long[] millis = new long[SAMPLES];
  private long count;

  /** Samples the value whose growth is measured. Keeps at most one sample per second. */
  public void sample(long offset, long nowMillis) {
    if (count == 0 || nowMillis - millis[indexAgo(0)] >= SECOND_MILLIS) {
      count++;
      offsets[indexAgo(0)] = offset;
      millis[indexAgo(0)] = nowMillis;
    }
  }

  /** Discards all samples, because later offsets may come from a different replication stream. */
  public void restart() {
    count = 0;
  }

  /** The growth rate, given the current value {@code offset}; 0 if the value is falling. */
  public double bytesPerSecond(long offset, long nowMillis) {
    return count == 0
        ? 0
        : Math.max(
            average(SHORT_SECONDS, offset, nowMillis), average(LONG_SECONDS, offset, nowMillis));
  }

  private double average(int seconds, long offset, long nowMillis) {
    int first = indexAgo(Math.min(seconds, count - 1));
    long elapsedMillis = Math.max(SECOND_MILLIS, nowMillis - millis[first]);
    return (double) Math.max(0, offset - offsets[first]) * SECOND_MILLIS / elapsedMillis;
  }

  private int indexAgo(long samples) {
    return (int) ((count - 1 - samples) % SAMPLES);
  }
}
