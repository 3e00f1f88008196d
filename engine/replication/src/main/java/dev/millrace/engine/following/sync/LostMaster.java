package dev.millrace.engine.following.sync;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.StreamStore;
import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Finding;
import dev.millrace.engine.promotion.LostDataRule.Relation;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Protects a replica's data when its master restarts without it. A sync would erase the replica's
 * data too. So if a Sentinel is connected, the replica refuses the sync for a while, to give the
 * Sentinel time to fail over. It never refuses a master that has all of its writes, or one that an
 * explicit REPLICAOF has named.
 *
 * <p>Owned by: executor thread.
 */
public final class LostMaster {
  private static final String ANOTHER_DATASET =
      "the master restarted without its data, or another server has its address";

  private record Refusal(MasterLink link, String reason, long sinceNanos) {
    /** A link outlives its connections, and each outage gets its own wait. */
    boolean isOfCurrentOutage(MasterLink current) {
      return link == current && !link.history().wasLostAfter(sinceNanos);
    }
  }

  private final Clients clients;
  private final Keyspace keyspace;
  private final StreamStore store;
  private final LongSupplier clockNanos;
  private long sentinel;
  private long failoverWaitMillis;
  private @Nullable Refusal refusal;

  public LostMaster(
      Clients clients, Keyspace keyspace, StreamStore store, LongSupplier clockNanos) {
    this.clients = clients;
    this.keyspace = keyspace;
    this.store = store;
    this.clockNanos = clockNanos;
  }

  /**
   * Records that a Sentinel is watching this replica. If the master restarts without its data, the
   * replica waits up to {@code millis} for a failover. It waits only as long as that Sentinel stays
   * connected.
   */
  public void watchedBy(Client client, long millis) {
    sentinel = client.id();
    failoverWaitMillis = millis;
  }

  /**
   * Returns the reason for not sending PSYNC, or null. A refusal of the master's dataset lasts, so
   * that the dataset is not downloaded again during the wait.
   *
   * @param master null if it reveals nothing before PSYNC
   * @param keepsIds whether the master would have kept its replication IDs through a restart
   */
  @Nullable String refusalOfMaster(
      MasterLink from, @Nullable MasterHistory master, boolean keepsIds) {
    if (master == null) {
      return lastingReason(from);
    }
    Relation relation = find(master, LostDataRule.UNKNOWN_KEYS).relation();
    if (relation == Relation.CONTINUES || keyspace.size() == 0) {
      return null;
    }
    // After a longer outage, our own master may have branched, and no Sentinel will act.
    boolean isPrompt = !master.isReplica() && from.history().outageMillis() < failoverWaitMillis;
    boolean isAnother =
        switch (relation) {
          case CONTINUES, OLDER -> false;
          case ANCESTOR, UNRELATED -> keepsIds;
          case BRANCHED -> isPrompt;
          case SIBLING -> keepsIds || isPrompt;
        };
    if (isAnother) {
      refuse(from, ANOTHER_DATASET + " (its replication history: " + relation + ")");
    }
    return lastingReason(from);
  }

  /**
   * Returns the reason for not installing a received dataset, or null.
   *
   * @param keys number of keys in that dataset
   */
  @Nullable String refusalOfDataset(MasterLink from, MasterHistory master, long keys) {
    Finding found = find(master, keys);
    if (found.relation() == Relation.CONTINUES || !found.hasFewKeys()) {
      return null;
    }
    refuse(
        from,
        "the master restarted without its data (%d keys there, %d here)"
            .formatted(keys, keyspace.size()));
    return lastingReason(from);
  }

  private Finding find(MasterHistory master, long keys) {
    Dataset own = new Dataset(store.position().history(), store.stream().offset(), keyspace.size());
    return LostDataRule.find(master.dataset(keys), own);
  }

  private void refuse(MasterLink from, String reason) {
    if (refusal == null || !refusal.isOfCurrentOutage(from)) {
      refusal = new Refusal(from, reason, clockNanos.getAsLong());
    }
  }

  private @Nullable String lastingReason(MasterLink from) {
    boolean isWatched = sentinel != 0 && clients.byId(sentinel) != null;
    if (refusal == null || !refusal.isOfCurrentOutage(from) || !from.wasLost() || !isWatched) {
      refusal = null;
      return null;
    }
    long waitedMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - refusal.sinceNanos);
    return waitedMillis < failoverWaitMillis
        ? refusal.reason + "; waiting for a Sentinel to fail over"
        : null;
  }
}
