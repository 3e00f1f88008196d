package dev.millrace.engine.replication;

import dev.millrace.aof.retention.Claim;

/**
 * A grace period after a disconnection, during which a replica's position is retained however far
 * behind it was. It can then miss as much of the stream as a replica that was caught up.
 *
 * @param replica its last position
 * @param claim the part of the AOF retained for it
 * @param sinceMillis when its link closed, or the server started
 */
record Grace(AbsentReplica replica, Claim claim, long sinceMillis) {
  /** The directive that sets its length. */
  static final String SETTING = "aof-retention-grace";

  /** For a replica that disconnects now, when the stream ends at {@code end}. */
  static Grace of(AbsentReplica replica, long end, long nowMillis) {
    return new Grace(replica, new Claim(replica.neededOffset(), end), nowMillis);
  }

  /** Also true if the clock has jumped back by a whole period. */
  boolean isOver(long nowMillis, long periodMillis) {
    return Math.abs(nowMillis - sinceMillis) >= periodMillis;
  }
}
