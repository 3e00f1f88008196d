package dev.millrace.engine.replication;

import dev.millrace.aof.retention.Claim;

/**
 * The time after a disconnection in which a replica's position is kept, however far behind it was:
 * it may then miss as much of the stream as a replica that was caught up.
 *
 * @param replica where it stood
 * @param claim what is kept for it
 * @param sinceMillis when its link ended, or the server started
 */
record Grace(AbsentReplica replica, Claim claim, long sinceMillis) {
  /** The directive that sets its length. */
  static final String SETTING = "aof-retention-grace";

  /** For a replica that disconnects now, when the stream ends at {@code end}. */
  static Grace of(AbsentReplica replica, long end, long nowMillis) {
    return new Grace(replica, new Claim(replica.neededOffset(), end), nowMillis);
  }

  /** Also after the clock was set back by as much. */
  boolean isOver(long nowMillis, long periodMillis) {
    return Math.abs(nowMillis - sinceMillis) >= periodMillis;
  }
}
