package dev.millrace.engine.replication;

import dev.millrace.aof.retention.Headroom;

/**
 * How far a connected replica is behind, and how long it can go on so. Pure.
 *
 * @param bytes how much of the stream it has not acknowledged
 * @param millis how long ago the first of those bytes was written
 * @param growthBytesPerSecond how fast the lag grows; 0 if it does not
 * @param headroom how much more it can lag before it is disconnected
 */
record Lag(long bytes, long millis, double growthBytesPerSecond, Headroom headroom) {
  // A replica acknowledges once a second, so a shorter lag says nothing about it.
  static final long KEEPS_UP_MILLIS = 3000;
  private static final long FALLS_BEHIND_MILLIS = 10_000;

  /** The PINGs of an idle master add less than this. */
  private static final double IDLE_BYTES_PER_SECOND = 5;

  /** What the server log has last reported of a replica, from best to worst. */
  enum State {
    KEEPING_UP,
    /** It lags by more than ten seconds, and the lag was growing. */
    FALLING_BEHIND,
    /** More than half of its allowance is used. */
    AT_RISK
  }

  /** Until the allowance is used up at the present growth, or {@link Outlook#UNLIMITED}. */
  long leftSeconds() {
    return isGrowing() ? (long) (headroom.bytes() / growthBytesPerSecond) : Outlook.UNLIMITED;
  }

  private boolean isGrowing() {
    return millis >= KEEPS_UP_MILLIS && growthBytesPerSecond > IDLE_BYTES_PER_SECOND;
  }

  /** The state after {@code reported}. It improves only when the replica has caught up. */
  State stateAfter(State reported) {
    if (millis < KEEPS_UP_MILLIS) {
      return State.KEEPING_UP;
    }
    if (isGrowing() && headroom.bytesShare() < Outlook.AT_RISK_SHARE) {
      return State.AT_RISK;
    }
    return reported == State.KEEPING_UP && isGrowing() && millis >= FALLS_BEHIND_MILLIS
        ? State.FALLING_BEHIND
        : reported;
  }
}
