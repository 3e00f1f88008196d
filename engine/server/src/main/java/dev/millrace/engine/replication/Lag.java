package dev.millrace.engine.replication;

import dev.millrace.aof.retention.Headroom;

/**
 * A connected replica's lag and remaining headroom. Pure.
 *
 * @param bytes the unacknowledged stream bytes
 * @param millis the age of the oldest of those bytes
 * @param growthBytesPerSecond how fast the lag grows; 0 if it does not
 * @param headroom how much more it can lag before it is disconnected
 */
record Lag(long bytes, long millis, double growthBytesPerSecond, Headroom headroom) {
  // Replicas acknowledge once a second, so a shorter lag is not meaningful.
  static final long KEEPS_UP_MILLIS = 3000;
  private static final long FALLS_BEHIND_MILLIS = 10_000;

  /** The PINGs of an idle master add less than this. */
  private static final double IDLE_BYTES_PER_SECOND = 5;

  /** A replica's last state reported in the server log, from best to worst. */
  enum State {
    KEEPING_UP,
    /** It lags by more than ten seconds, and the lag was growing. */
    FALLING_BEHIND,
    /** More than half of its headroom is used. */
    AT_RISK
  }

  /**
   * The time until the headroom runs out at the current growth rate, or {@link Outlook#UNLIMITED}.
   */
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
