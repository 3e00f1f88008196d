package dev.millrace.engine.following.sync;

import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.SourceFacts;
import org.jspecify.annotations.Nullable;

/**
 * A full sync announced by a master.
 *
 * @param link the link that carries it
 * @param master the master's replication IDs, as far as it has reported them
 * @param offset the offset at which the replication stream continues
 * @param bytes the RDB size, or -1 if unknown
 * @param datasetBytes the memory that the dataset takes on the master, which announces that instead
 *     of the size of a base that it is still writing; otherwise -1
 * @param stockFacts what to record in the RDB of a stock master; null for a Millrace master
 */
public record FullSyncOffer(
    MasterLink link,
    MasterHistory master,
    long offset,
    long bytes,
    long datasetBytes,
    @Nullable SourceFacts stockFacts) {
  public FullSyncOffer(
      MasterLink link,
      MasterHistory master,
      long offset,
      long bytes,
      @Nullable SourceFacts stockFacts) {
    this(link, master, offset, bytes, -1, stockFacts);
  }

  static FullSyncOffer of(MasterLink link, MasterHistory master, BaseIdentity base) {
    return base.isProvisional()
        ? new FullSyncOffer(link, master, base.offset(), -1, base.bytes(), null)
        : new FullSyncOffer(link, master, base.offset(), base.bytes(), null);
  }

  /** The master's current replication ID. */
  ReplicationId id() {
    return master.history().id();
  }

  /** The RDB size, or an estimate that is usually too high, or -1. */
  long expectedBytes() {
    return Math.max(bytes, datasetBytes);
  }

  /** Whether the RDB loads too quickly for clients to notice. */
  boolean isSmall(Config config) {
    return expectedBytes() >= 0 && !Loading.isVisibleToClients(config, expectedBytes());
  }
}
