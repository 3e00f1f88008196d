package dev.millrace.engine.snapshot;

/** The two sequences of chunks that make up a snapshot. */
enum SnapshotLane {
  /**
   * Ordinary entries, which are small enough to be copied in one step. They are encoded in arrival
   * order.
   */
  MAIN,
  /** {@link Fragment}s of large values, which are saved incrementally. */
  SLICES
}
