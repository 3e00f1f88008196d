package dev.millrace.engine.pubsub;

/**
 * Tells whether the master's messages are those of an outage, which arrive all at once.
 *
 * <p>Runs on: executor thread.
 */
public interface OutageReplay {
  /** True from when this replica is stale until it has caught up. */
  boolean isReplayingOutage();
}
