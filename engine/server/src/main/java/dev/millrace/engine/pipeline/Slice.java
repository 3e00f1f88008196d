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

  /** How a task that has work ready shares the executor with commands. */
  enum Share {
    /** Clients wait for it for as long as their last commands took. */
    EQUAL,
    /** One step per round. */
    STEP,
    /** One step per round, but only a small part of the time while the server is busy. */
    SPARE
  }

  /**
   * Whether an otherwise idle executor may pause briefly between steps, to let other threads run.
   * Urgent work returns false.
   */
  default boolean mayPause() {
    return true;
  }

  default Share share() {
    return Share.STEP;
  }
}
