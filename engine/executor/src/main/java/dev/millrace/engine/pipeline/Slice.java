package dev.millrace.engine.pipeline;

/**
 * Incremental background work on the dataset, such as a snapshot scan, rehashing, lazy freeing or
 * active expiry. The executor runs it in short steps between commands, as often as its {@link
 * Share} allows.
 */
@FunctionalInterface
public interface Slice {
  /** The usual length of a step. */
  long STEP_NANOS = 200_000;

  /**
   * Does a bounded amount of work.
   *
   * @return true if more work is ready
   */
  boolean run(long nowMillis);
}
