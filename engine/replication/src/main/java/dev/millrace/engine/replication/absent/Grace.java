package dev.millrace.engine.replication.absent;

import dev.millrace.aof.retention.Claim;

/**
 * The grace period of a disconnected replica. During this period, the AOF keeps the writes that the
 * replica is missing, up to a size limit. The limit counts only the writes made after the
 * disconnect. Any lag from before the disconnect therefore does not shorten the period.
 *
 * @param replica the replica's last position
 * @param claim the part of the AOF retained for the replica
 * @param sinceMillis when the link closed, or the server started
 */
public record Grace(AbsentReplica replica, Claim claim, long sinceMillis) {
  /** The directive that sets the length of the grace period. */
  static final String SETTING = "aof-retention-grace";

  /**
   * Starts a grace period for a replica that disconnects now. {@code end} is the current
   * replication offset.
   */
  public static Grace of(AbsentReplica replica, long end, long nowMillis) {
    return new Grace(replica, new Claim(replica.neededOffset(), end), nowMillis);
  }

  boolean isOver(long nowMillis, long periodMillis) {
    return nowMillis - sinceMillis >= periodMillis;
  }
}
