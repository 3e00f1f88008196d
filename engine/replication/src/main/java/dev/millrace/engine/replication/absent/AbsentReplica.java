package dev.millrace.engine.replication.absent;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;

/**
 * A replica's position when its link closed.
 *
 * @param address the client address that the replica announced
 * @param id the replication ID that the replica followed
 * @param offset the last offset that the replica acknowledged
 * @param sentOffset how far the stream was sent to the replica; {@link Long#MAX_VALUE} if unknown
 * @param sinceMillis the time of last contact: monotonic, but a Unix time in the {@link
 *     ReplicasFile}
 * @param reported the state that the server log last reported for the replica
 * @param isStock whether this process has seen it to be a Redis or Valkey server
 * @param gapStart the offset from which it has yet to fetch the stream, or {@code NO_GAP}
 */
public record AbsentReplica(
    ReplicaOf address,
    ReplicationId id,
    long offset,
    long sentOffset,
    long sinceMillis,
    Outlook.State reported,
    boolean isStock,
    long gapStart) {

  /**
   * The AOF keeps data that was sent to a replica until the replica acknowledges it, but at most
   * this many bytes. Otherwise a replica that acknowledges too low an offset could make the AOF
   * grow without bound. The limit is larger than what the socket and the replica can buffer.
   */
  private static final long UNACKNOWLEDGED_BYTES_MAX = 512L << 20;

  /** The position of a replica that has no gap. */
  AbsentReplica(
      ReplicaOf address,
      ReplicationId id,
      long offset,
      long sentOffset,
      long sinceMillis,
      Outlook.State reported,
      boolean isStock) {
    this(address, id, offset, sentOffset, sinceMillis, reported, isStock, BaseFirstTerms.NO_GAP);
  }

  /** The lowest offset that the replica may request. */
  public long neededOffset() {
    return Math.min(
        gapStart,
        sentOffset == Long.MAX_VALUE
            ? offset
            : Math.max(offset, sentOffset - UNACKNOWLEDGED_BYTES_MAX));
  }

  /** Whether the peer is a real replica server. Backup tools and slot imports announce no port. */
  public boolean isServer() {
    return address.port() > 0;
  }

  /** Whether a PSYNC with this replication ID and offset could come from this replica. */
  public boolean matchesPsync(ReplicationId askedId, long askedOffset) {
    return id.equals(askedId) && offset <= askedOffset && askedOffset <= sentOffset;
  }

  AbsentReplica withSince(long millis) {
    return new AbsentReplica(address, id, offset, sentOffset, millis, reported, isStock, gapStart);
  }

  public AbsentReplica withOffset(long acknowledged) {
    return new AbsentReplica(
        address, id, acknowledged, sentOffset, sinceMillis, reported, isStock, gapStart);
  }

  public AbsentReplica withReported(Outlook.State state) {
    return new AbsentReplica(
        address, id, offset, sentOffset, sinceMillis, state, isStock, gapStart);
  }

  /**
   * Returns the entry to save for a connected replica, in case this server crashes. The entry says
   * that the replica disconnected at {@code nowMillis}. Its sent offset is unknown, because the
   * server keeps sending after the entry is saved.
   */
  public AbsentReplica afterCrash(long nowMillis) {
    return new AbsentReplica(
        address, id, offset, Long.MAX_VALUE, nowMillis, reported, isStock, gapStart);
  }
}
