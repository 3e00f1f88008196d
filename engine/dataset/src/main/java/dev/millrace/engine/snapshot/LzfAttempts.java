package dev.millrace.engine.snapshot;

/**
 * Decides which strings of an RDB file are worth an attempt at compression. A failed attempt costs
 * more than all other work on a key, and in a dataset of tokens or compressed values all of them
 * fail. After a long run of failures only a sample is tried, until one succeeds. Each power of two
 * of the length has its own run, so random keys do not keep their values from being compressed.
 *
 * <p>Owned by: one thread.
 */
final class LzfAttempts {
  private static final int FAILURES_MAX = 256;
  // A prime, so that the sample does not always hit the same field of values with a fixed layout.
  private static final int SAMPLE_EVERY = 31;

  private final long[] sinceSuccess = new long[Long.SIZE];

  /** Counts a string, and returns whether to try it. */
  boolean shouldTry(long bytes) {
    long run = sinceSuccess[Long.numberOfLeadingZeros(bytes)]++;
    return run < FAILURES_MAX || run % SAMPLE_EVERY == 0;
  }

  void succeeded(long bytes) {
    sinceSuccess[Long.numberOfLeadingZeros(bytes)] = 0;
  }
}
