package dev.millrace.engine.persistence;

/**
 * Decides when to rewrite the AOF by writing a new base snapshot. As in Redis, a rewrite is due
 * when the data that a restart must read has grown by the given percentage since the last rewrite
 * ended. It is due earlier if disk space would run out first. Has no side effects.
 *
 * @param percentage {@code auto-aof-rewrite-percentage}; 0 for never
 * @param minBytes {@code auto-aof-rewrite-min-size}
 */
record BaseRule(long percentage, long minBytes) {
  /**
   * Low disk space triggers a rewrite only if the segments exceed 1/LEAST_PART of the expected
   * snapshot size.
   */
  private static final int LEAST_PART = 8;

  /**
   * Whether a new base snapshot is due.
   *
   * @param baseBytes size of the last base snapshot; 0 if there is none
   * @param duringBytes bytes appended to the AOF while that snapshot was being written
   * @param totalBytes the bytes a restart reads: the snapshot and the segments after it
   * @param datasetBytes the dataset's memory usage
   * @param roomBytes the disk space still available for snapshots and segments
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
    // Rewrite early if disk space is running low. The new snapshot must fit next to the old one.
    // Writes during the rewrite need space too, so reserve twice the size of the current segments.
    long nextBaseBytes = Math.min(totalBytes, datasetBytes);
    long leftBytes = roomBytes - nextBaseBytes;
    return leftBytes > 0 && leftBytes < 2 * logBytes && logBytes > nextBaseBytes / LEAST_PART;
  }
}
