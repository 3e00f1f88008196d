package dev.millrace.engine.following;

import dev.millrace.engine.core.ReplicaCondition;

/**
 * Starts and stops a replica's {@code repl-apply-delay}, taking into account whether the dataset
 * has diverged ({@link ReplicaCondition}).
 *
 * <p>Owned by: executor thread.
 */
final class ReplicaPosition {
  private final ReplicaCondition condition;
  private final Delay delay;

  ReplicaPosition(ReplicaCondition condition, Delay delay) {
    this.condition = condition;
    this.delay = delay;
  }

  ReplicaCondition condition() {
    return condition;
  }

  /** Starts or stops the delay as configured. Called when a master link starts. */
  void adaptDelay() {
    delay.adapt(!condition.isDiverged());
  }

  /** Whether {@link #adaptDelay} would change anything. */
  boolean isDelayOutdated() {
    return delay.isOutdated(!condition.isDiverged());
  }

  /**
   * Checks that the replica has caught up or reached its apply limit.
   *
   * @throws CommandError otherwise
   */
  void requireEndReached() {
    delay.requireEndReached();
  }

  /**
   * Stops the delay at the dataset's current offset. Commands that are still waiting will never be
   * applied.
   */
  void endDelay() {
    if (!delay.isCaughtUp()) {
      condition.diverged();
    }
    delay.end();
  }
}
