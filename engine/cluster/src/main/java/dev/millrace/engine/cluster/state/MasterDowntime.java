package dev.millrace.engine.cluster.state;

/**
 * What the cluster bus shows about when this replica's master accepted writes, and so whether the
 * replica has missed any.
 *
 * <p>A master that restarts reports {@code cluster_state:fail} for its first 2 s, in Redis and
 * Valkey too. It counts as down from the last sign that it was serving until 2 s after such a
 * packet, unless this replica was meanwhile stopped, frozen or cut off from all other nodes.
 *
 * <p>A replica can prove that it was current if it saw the master's new process start, and, judging
 * by its own lag and by the cluster bus, can have missed at most 3 s of the master's writes. Since
 * it was last current, it must not have been stopped, been frozen for more than 1.5 s, or gone more
 * than 3 s without a packet from some node. Nor may the master have flagged it as failing.
 *
 * <p>Owned by: executor thread. Times are Unix milliseconds.
 */
final class MasterDowntime {
  /** The lag is sampled once a second, and packets may be a second apart too. */
  static final long UNCERTAIN_MILLIS = 3_000;

  /** Below those 2 s, because a replica that thaws reads old packets as if they were new. */
  private static final long FROZEN_MILLIS = 1_500;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private enum State {
    UNHEARD,
    SERVING,
    DOWN
  }

  private State state = State.UNHEARD;
  private long servingMillis = NEVER;
  private long downFromMillis = NEVER;
  private long downToMillis = NEVER;
  private long reportedFailingMillis = NEVER;
  private long heardAnyNodeMillis = NEVER;
  private long tickMillis = NEVER;
  private long isolatedUntilMillis;

  /** Forgets what was heard from the former master. */
  void masterChanged() {
    state = State.UNHEARD;
    servingMillis = NEVER;
    downFromMillis = NEVER;
    downToMillis = NEVER;
    reportedFailingMillis = NEVER;
  }

  /** Called ten times a second, unless this replica is frozen. */
  void onTick(long nowMillis) {
    if (nowMillis - tickMillis > FROZEN_MILLIS) {
      isolatedUntilMillis = nowMillis;
    }
    tickMillis = nowMillis;
  }

  /** Called for each packet from any node. */
  void onAnyPacket(long nowMillis) {
    if (nowMillis - heardAnyNodeMillis > UNCERTAIN_MILLIS) {
      isolatedUntilMillis = nowMillis;
    }
    heardAnyNodeMillis = nowMillis;
  }

  /** Called for each packet from the master. Returns whether the master has just gone down. */
  boolean onPacket(boolean isServing, long nowMillis) {
    State before = state;
    state = isServing ? State.SERVING : State.DOWN;
    if (isServing) {
      servingMillis = nowMillis;
    } else {
      downFromMillis = servingMillis;
      downToMillis = nowMillis;
    }
    return before == State.SERVING && state == State.DOWN;
  }

  /** Called when another node has heard from the master at this time. */
  void onGossip(long heardMillis) {
    // In any other state, the other node may have heard from a new process that is still starting.
    if (state == State.SERVING) {
      servingMillis = Math.max(servingMillis, heardMillis);
    }
  }

  /**
   * Called when the master says that this replica is failing. It has then run for a node timeout
   * without the replica, possibly before its restart: nodes.conf keeps that flag.
   */
  void onReportedFailing(long nowMillis) {
    reportedFailingMillis = nowMillis;
  }

  /**
   * Whether the master is known to have been down for almost all of the time since this replica was
   * last current.
   */
  boolean coversLag(long lagMillis, long nowMillis) {
    long current = nowMillis - lagMillis;
    long from = Math.max(current, downFromMillis);
    long to = Math.min(nowMillis, downToMillis + Condition.AFTER_START_MILLIS);
    return hasWatchedSince(current, nowMillis)
        && downToMillis >= from
        && reportedFailingMillis < current
        && lagMillis - (to - from) <= UNCERTAIN_MILLIS;
  }

  /**
   * Whether the master is known to have served for longer than {@code limitMillis} without this
   * replica before it went down.
   */
  boolean hasServedAlone(long lagMillis, long limitMillis, long nowMillis) {
    long current = nowMillis - lagMillis;
    // The flag in nodes.conf may outlast a replica's return by a moment.
    return (reportedFailingMillis >= current && !hasWatchedSince(current, nowMillis))
        || (downFromMillis != NEVER
            && downFromMillis - current > Math.max(limitMillis, UNCERTAIN_MILLIS));
  }

  private boolean hasWatchedSince(long millis, long nowMillis) {
    return isolatedUntilMillis <= millis && nowMillis - tickMillis <= FROZEN_MILLIS;
  }
}
