package dev.millrace.engine.persistence.rewrite;

import dev.millrace.engine.config.PersistenceSettings.PostponeRewrite;

/**
 * What {@link RewritePolicy} decides by. All sizes are in bytes.
 *
 * @param percentage {@code auto-aof-rewrite-percentage}; 0 for never
 * @param minBytes {@code auto-aof-rewrite-min-size}
 * @param hasDefaultRule whether both have their defaults
 * @param baseBytes the newest base; 0 if there is none
 * @param logBytes the segments after it
 * @param duringBytes the part of those that was appended while that base was being written
 * @param datasetBytes the dataset's memory usage
 * @param roomBytes the space that would be free if the AOF kept only what a restart needs
 * @param autoBytes the size of {@code aof-retention-size auto}, whether or not that is in force
 */
record RewriteFacts(
    long percentage,
    long minBytes,
    boolean hasDefaultRule,
    PostponeRewrite postpone,
    long baseBytes,
    long logBytes,
    long duringBytes,
    long datasetBytes,
    long roomBytes,
    long autoBytes) {
  /** The expected size of the next base, which is at most the dataset and at most the AOF. */
  long nextBaseBytes() {
    return Math.min(baseBytes + logBytes, datasetBytes);
  }

  /** How much can still be written before the next base no longer fits. */
  long spareBytes() {
    return roomBytes - nextBaseBytes();
  }
}
