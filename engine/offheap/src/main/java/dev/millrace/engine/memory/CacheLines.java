package dev.millrace.engine.memory;

/**
 * Prefetches memory. Java has no prefetch instruction, but a CPU overlaps the cache misses of a
 * loop that does nothing except read. So addresses are first collected, and then read together.
 *
 * <p>Owned by: one thread.
 */
public final class CacheLines {
  private static final int LINE_BYTES = 64;
  private static final int LINES_MAX = 512;

  private final long[] lines = new long[LINES_MAX];
  private int count;

  /** Keeps the reads from being optimized away. */
  private long sum;

  /** Adds the range {@code [start, end)}, which must stay allocated until {@link #load}. */
  public void add(long start, long end) {
    for (long at = start; at < end; at = (at + LINE_BYTES) & -LINE_BYTES) {
      if (count == LINES_MAX) {
        load();
      }
      lines[count++] = at;
    }
  }

  /** Reads what was added. */
  public void load() {
    long read = 0;
    for (int i = 0; i < count; i++) {
      read += Memory.getByte(lines[i]);
    }
    sum += read;
    count = 0;
  }

  @Override
  public String toString() {
    return "CacheLines{sum=" + sum + "}";
  }
}
