package dev.millrace.engine.pipeline;

/**
 * Incremental background work on the dataset, such as a snapshot scan, rehashing, lazy freeing or
 * active expiry. The executor runs one short step per loop iteration, so that commands are not
 * delayed.
 */
@FunctionalInterface
public interface Slice {
  /**
   * Does a bounded amount of work.
   *
   * @return true if more work is ready
   */
  boolean run(long nowMillis);

  /**
   * Whether an otherwise idle executor may pause briefly between steps, to let other threads run.
   * Urgent work returns false.
   */
  default boolean mayPause() {
    return true;
  }

  /** Whether clients wait, while this has work ready, for as long as their last commands took. */
  default boolean sharesEqually() {
    return false;
  }
}
