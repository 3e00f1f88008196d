package dev.millrace.engine.following.queue;

import dev.millrace.engine.core.CatchUp;

/**
 * Decides when {@link MasterStreamQueue} takes the next batch of the master's stream.
 *
 * <p>Owned by: executor thread.
 */
public interface StreamPace {
  /** Where a master keeps the part of the stream that a replica has not read. */
  enum Master {
    /** In its AOF. */
    MILLRACE,
    /** In its AOF, and with voters. A follower that hears nothing from it stands for election. */
    LEADER,
    /** In an output buffer, whose overflow can cost a full sync. */
    STOCK
  }

  /** Called when the stream of a new connection begins. */
  void begin(Master master, CatchUp.Resync after);

  /** Decides whether the next batch must wait. If so, the executor is woken to decide again. */
  void update(long nowMillis);

  /** The decision of the last {@link #update}. */
  boolean isPaused();
}
