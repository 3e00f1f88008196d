package dev.millrace.engine.persistence;

/**
 * How far a replica is in skipping to its master's base (decision 0071).
 *
 * <pre>
 *   NONE → ASKING → LOADING → SKIPPING → ADOPTING → NONE
 *          ASKING, LOADING → NONE          it is cancelled
 *          SKIPPING → REPLAYING → NONE     it is cancelled, and the AOF is ahead of the dataset
 * </pre>
 */
public enum SkipState {
  NONE,
  /** The master is asked for its newest base. */
  ASKING,
  /** The base has begun to load. The stream is still executed, to see whether the link has room. */
  LOADING,
  /** The stream up to the base's offset goes to the AOF, and is not executed. */
  SKIPPING,
  /** The base has become the dataset, and is joining the AOF. */
  ADOPTING,
  /** What was skipped is executed after all, from the AOF. */
  REPLAYING;

  /** Whether the dataset may lack writes that the AOF has. */
  public boolean isBehind() {
    return this == SKIPPING || this == REPLAYING;
  }

  /** Whether the AOF is about to get the master's base. One of its own must not overtake that. */
  boolean awaitsBase() {
    return this == LOADING || this == SKIPPING || this == ADOPTING;
  }
}
