package dev.millrace.engine.replication;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;

/**
 * A replica's position when its link closed.
 *
 * @param address its announced client address
 * @param id the replication ID that it followed
 * @param offset its last acknowledged offset
 * @param sentOffset the offset sent to it; {@link Long#MAX_VALUE} if unknown
 * @param sinceMillis the time of last contact, in Unix milliseconds
 * @param reported its last state reported in the server log
 */
record AbsentReplica(
    ReplicaOf address,
    ReplicationId id,
    long offset,
    long sentOffset,
    long sinceMillis,
    Outlook.State reported) {

  /**
   * Limits how far behind the sent offset the AOF is retained for a replica. Otherwise a replica
   * that acknowledges a wrong, low offset could retain any amount. The limit is larger than what
   * the socket and the replica can buffer.
   */
  private static final long UNACKNOWLEDGED_BYTES_MAX = 512L << 20;

  /** The lowest offset that the replica may request. */
  long neededOffset() {
    return sentOffset == Long.MAX_VALUE
        ? offset
        : Math.max(offset, sentOffset - UNACKNOWLEDGED_BYTES_MAX);
  }

  /** Whether the peer is a real replica server. Backup tools and slot imports announce no port. */
  boolean isServer() {
    return address.port() > 0;
  }

  /** Whether a PSYNC with this replication ID and offset could come from this replica. */
  boolean mayAskFor(ReplicationId askedId, long askedOffset) {
    return id.equals(askedId) && offset <= askedOffset && askedOffset <= sentOffset;
  }

  AbsentReplica withReported(Outlook.State state) {
    return new AbsentReplica(address, id, offset, sentOffset, sinceMillis, state);
  }

  /**
   * Returns the entry to save in case this server crashes at {@code nowMillis}. The entry marks the
   * sent offset as unknown, because more data may be sent after it is saved.
   */
  AbsentReplica afterCrash(long nowMillis) {
    return new AbsentReplica(address, id, offset, Long.MAX_VALUE, nowMillis, reported);
  }
}
