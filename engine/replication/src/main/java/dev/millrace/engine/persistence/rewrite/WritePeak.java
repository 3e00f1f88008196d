package dev.millrace.engine.persistence.rewrite;

/**
 * Recognizes heavy writes, during which an automatic AOF rewrite may wait.
 *
 * <p>Owned by: executor thread.
 */
public final class WritePeak {

  private static final long BYTES_PER_SECOND_MIN = 4 << 20;

  /** A shorter lull, such as a stall of the disk, does not end a peak. */
  static final long LULL_MILLIS = 3000;

  private long lastOffset = Long.MAX_VALUE;
  private long lastMillis;
  private long heavyMillis;
  private volatile long bytesPerSecond;

  /** Call about once a second with the dataset's offset. */
  void sample(long offset, long nowMillis) {
    long rate = Math.max(0, offset - lastOffset) / Math.max(1, nowMillis - lastMillis) * 1000;
    lastOffset = offset;
    lastMillis = nowMillis;
    if (rate >= BYTES_PER_SECOND_MIN) {
      heavyMillis = nowMillis;
      bytesPerSecond = rate;
    } else if (nowMillis - heavyMillis >= LULL_MILLIS) {
      bytesPerSecond = 0;
    }
  }

  /** The latest rate of the peak; 0 outside a peak. Any thread. */
  public long bytesPerSecond() {
    return bytesPerSecond;
  }
}
