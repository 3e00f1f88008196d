package dev.millrace.engine.pipeline;

/**
 * Incremental background work on the dataset, such as a snapshot walk, rehashing, lazy freeing or
 * active expiry. The executor runs one short step per round, so that commands are not delayed.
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
   * Whether the work is not urgent. If so, an otherwise idle executor pauses briefly between steps
   * to let other threads run.
   */
  default boolean mayRest() {
    return true;
  }
}
