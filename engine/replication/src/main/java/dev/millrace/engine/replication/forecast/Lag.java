package dev.millrace.engine.replication.forecast;

import dev.millrace.aof.retention.Headroom;
import dev.millrace.engine.replication.absent.Outlook;

/**
 * A connected replica's lag, and how much more lag it can afford. Has no side effects.
 *
 * @param bytes the unacknowledged stream bytes
 * @param millis the age of the oldest of those bytes
 * @param growthBytesPerSecond how fast the lag grows; 0 if it does not
 * @param headroom how much more the replica can lag before it is disconnected
 */
public record Lag(long bytes, long millis, double growthBytesPerSecond, Headroom headroom) {
  // A replica that lags by less than this counts as caught up. Some lag is normal, because replicas
  // acknowledge only once a second.
  public static final long CAUGHT_UP_MILLIS = 3000;
  private static final long FALLS_BEHIND_MILLIS = 10_000;

  /** Lag growth up to this rate is ignored, because an idle master's PINGs can cause it. */
  private static final double IDLE_BYTES_PER_SECOND = 5;

  /** The lag states that the server log reports for a replica, from best to worst. */
  enum State {
    KEEPING_UP,
    /** The replica's lag reached ten seconds and was still growing. */
    FALLING_BEHIND,
    /** The replica has used more than half of the allowed lag. At the limit it is disconnected. */
    AT_RISK
  }

  /**
   * Seconds until the replica is disconnected if its lag keeps growing at this rate, or {@link
   * Outlook#UNLIMITED}.
   */
  public long remainingSeconds() {
    return isGrowing() ? (long) (headroom.bytes() / growthBytesPerSecond) : Outlook.UNLIMITED;
  }

  private boolean isGrowing() {
    return millis >= CAUGHT_UP_MILLIS && growthBytesPerSecond > IDLE_BYTES_PER_SECOND;
  }

  /**
   * Returns the lag state to log next, given the last logged state. A replica does not return to a
   * better state until it has caught up.
   */
  State stateAfter(State reported) {
    if (millis < CAUGHT_UP_MILLIS) {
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
