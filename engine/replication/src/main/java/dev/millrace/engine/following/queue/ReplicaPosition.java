package dev.millrace.engine.following.queue;

import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.delay.Delay;

/**
 * Turns delayed replication ({@code repl-apply-delay}) on and off. It is turned on only if the
 * dataset matches the replication stream. If it is turned off while commands are still waiting, the
 * dataset no longer matches. This class records that in the {@link ReplicaCondition}.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplicaPosition {
  private final ReplicaCondition condition;
  private final Delay delay;

  public ReplicaPosition(ReplicaCondition condition, Delay delay) {
    this.condition = condition;
    this.delay = delay;
  }

  public ReplicaCondition condition() {
    return condition;
  }

  /**
   * Turns delayed replication on or off to match {@code repl-apply-delay}. Called when a master
   * link starts.
   */
  public void reconfigureDelay() {
    delay.reconfigure(!condition.isDiverged());
  }

  /** Whether {@link #reconfigureDelay} would change anything. */
  boolean isDelayOutdated() {
    return delay.needsReconfigure(!condition.isDiverged());
  }

  /**
   * Checks that a delayed replica has applied everything it has received, or everything up to its
   * {@code ApplyLimit}.
   *
   * @throws CommandError if it still has commands to apply
   */
  public void requireEndReached() {
    delay.requireEndReached();
  }

  /** Whether a promotion would discard no write, except those after an {@code ApplyLimit}. */
  public boolean isEndReached() {
    return delay.isEndReached();
  }

  public boolean isDelayed() {
    return delay.isOn();
  }

  /** Turns delayed replication off. Commands that are still waiting will never be applied. */
  public void endDelay() {

    if (!delay.isCaughtUp()) {
      condition.diverged();
    }
    delay.end();
  }

  /** As {@link #endDelay}, for a promotion. */
  public void promote() {
    delay.promoting();
    endDelay();
  }
}
