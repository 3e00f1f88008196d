package dev.millrace.engine.persistence;

/**
 * Decides when the AOF needs a new base: when the data that a restart must read has grown by the
 * given percentage since the last rewrite ended, as in Redis, or earlier if the volume is too small
 * for that. Pure.
 *
 * @param percentage {@code auto-aof-rewrite-percentage}; 0 for never
 * @param minBytes {@code auto-aof-rewrite-min-size}
 */
record BaseRule(long percentage, long minBytes) {
  /** An early rewrite requires segments larger than the next base divided by this. */
  private static final int LEAST_PART = 8;

  /**
   * Whether a base is due.
   *
   * @param baseBytes size of the last base; 0 if there is none
   * @param duringBytes stream bytes appended while that base was being written
   * @param totalBytes the bytes a restart reads: the base and the segments after it
   * @param datasetBytes the dataset's memory usage
   * @param roomBytes the space still available for bases and segments
   */
  boolean isDue(
      long baseBytes, long duringBytes, long totalBytes, long datasetBytes, long roomBytes) {
    if (percentage == 0) {
      return false;
    }
    long logBytes = totalBytes - baseBytes;
    long rewrittenBytes = baseBytes + duringBytes;
    if (totalBytes >= minBytes
        && (totalBytes - rewrittenBytes) * 100 >= percentage * Math.max(1, rewrittenBytes)) {
      return true;
    }
    // The old and new base coexist on disk. Leave twice the growth since the old base free for
    // writes that arrive during the rewrite.
    long nextBaseBytes = Math.min(totalBytes, datasetBytes);
    long leftBytes = roomBytes - nextBaseBytes;
    return leftBytes > 0 && leftBytes < 2 * logBytes && logBytes > nextBaseBytes / LEAST_PART;
  }
}
