package dev.millrace.engine.following.sync;

import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.SourceFacts;
import org.jspecify.annotations.Nullable;

/**
 * A full sync announced by a master.
 *
 * @param link the link that carries it
 * @param id the master's replication ID
 * @param offset the offset at which the replication stream continues
 * @param bytes the RDB size, or -1 if unknown
 * @param datasetBytes the memory that the dataset takes on the master, which announces that instead
 *     of the size of a base that it is still writing; otherwise -1
 * @param stockFacts what to record in the RDB of a stock master; null for a Millrace master
 */
public record FullSyncOffer(
    MasterLink link,
    ReplicationId id,
    long offset,
    long bytes,
    long datasetBytes,
    @Nullable SourceFacts stockFacts) {
  public FullSyncOffer(
      MasterLink link,
      ReplicationId id,
      long offset,
      long bytes,
      @Nullable SourceFacts stockFacts) {
    this(link, id, offset, bytes, -1, stockFacts);
  }

  static FullSyncOffer of(MasterLink link, ReplicationId id, BaseIdentity base) {
    return base.isProvisional()
        ? new FullSyncOffer(link, id, base.offset(), -1, base.bytes(), null)
        : new FullSyncOffer(link, id, base.offset(), base.bytes(), null);
  }

  /** The RDB size, or an estimate that is usually too high, or -1. */
  long expectedBytes() {
    return Math.max(bytes, datasetBytes);
  }
}
