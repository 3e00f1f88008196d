package dev.millrace.engine.following;

import dev.millrace.engine.core.ReplicaCondition;

/**
 * Keeps delayed replication ({@code repl-apply-delay}) consistent with the {@link
 * ReplicaCondition}. A delay never starts on a diverged dataset. Stopping a delay before all
 * commands are applied marks the dataset as diverged.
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
  void reconfigureDelay() {
    delay.reconfigure(!condition.isDiverged());
  }

  /** Whether {@link #reconfigureDelay} would change anything. */
  boolean isDelayOutdated() {
    return delay.needsReconfigure(!condition.isDiverged());
  }

  /**
   * Checks that a delayed replica has applied everything it has received, or everything up to its
   * {@link ApplyLimit}.
   *
   * @throws CommandError if it still has commands to apply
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
