package dev.millrace.engine.snapshot;

/** The two sequences of chunks that make up a snapshot. */
enum SnapshotLane {
  /** Entries that are copied in one step. They are encoded in arrival order. */
  MAIN,
  /** {@link Fragment}s of large values, which are saved incrementally. */
  SLICES
}
