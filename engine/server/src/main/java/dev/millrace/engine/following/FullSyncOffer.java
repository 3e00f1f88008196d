package dev.millrace.engine.following;

import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.JsonDialect;

/**
 * A full sync announced by a master.
 *
 * @param link the link that carries it
 * @param id the master's replication ID
 * @param offset the offset at which the replication stream continues
 * @param bytes the RDB size, or -1 if unknown
 * @param datasetBytes the memory that the dataset takes on the master, which announces that instead
 *     of the size of a base that it is still writing; otherwise -1
 * @param dialect the JSON dialect of the stream; recorded in the RDB unless it is {@code MILLRACE}
 */
record FullSyncOffer(
    MasterLink link,
    ReplicationId id,
    long offset,
    long bytes,
    long datasetBytes,
    JsonDialect dialect) {
  FullSyncOffer(MasterLink link, ReplicationId id, long offset, long bytes, JsonDialect dialect) {
    this(link, id, offset, bytes, -1, dialect);
  }

  static FullSyncOffer of(MasterLink link, ReplicationId id, BaseIdentity base) {
    return base.isProvisional()
        ? new FullSyncOffer(link, id, base.offset(), -1, base.bytes(), JsonDialect.MILLRACE)
        : new FullSyncOffer(link, id, base.offset(), base.bytes(), JsonDialect.MILLRACE);
  }

  /** The RDB size, or an estimate that is usually too high, or -1. */
  long expectedBytes() {
    return Math.max(bytes, datasetBytes);
  }
}
