package dev.millrace.engine.following.vetting;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.promotion.LostDataRule;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Start;
import dev.millrace.engine.promotion.LostDataRule.Verdict;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Protects a replica's data when its master restarts without it, or with a part of it. A sync would
 * erase the replica's data too. So if a Sentinel is connected, the replica refuses the sync for a
 * while, to give the Sentinel time to fail over. It never refuses a master that has all of its
 * writes, or one that an explicit REPLICAOF has named.
 *
 * <p>Owned by: executor thread.
 */
public final class LostMaster {
  private static final String ANOTHER_DATASET =
      "the master restarted without its data, or another server has its address";
  private static final String OLDER_DATASET = "the master restarted with older data";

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
  private BooleanSupplier isPromotable = () -> false;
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
  public void watchedBy(Client client, long millis, BooleanSupplier isPromotable) {
    this.isPromotable = isPromotable;
    sentinel = client.id();
    failoverWaitMillis = millis;
  }

  /** Whether a Sentinel is watching, and the link has lost a master that it had reached. */
  boolean mayWait(MasterLink from) {
    boolean mayWait = sentinel != 0 && clients.byId(sentinel) != null && from.wasLost();
    if (!mayWait || (refusal != null && !refusal.isOfCurrentOutage(from))) {
      refusal = null;
    }
    return mayWait;
  }

  /** Returns the reason for not sending PSYNC, or null. */
  @Nullable String refusalOfMaster(MasterLink from, MasterHistory master, Verdict verdict) {
    // After a longer outage, our own master may have branched, and no Sentinel will act.
    boolean isPrompt = !master.isReplica() && from.history().outageMillis() < failoverWaitMillis;
    if (verdict == Verdict.BEHIND && isPrompt && isPromotable.getAsBoolean()) {
      refuse(from, OLDER_DATASET);
    } else if (verdict == Verdict.FOREIGN && (isPrompt || isUnrelated(master))) {
      refuse(from, ANOTHER_DATASET);
    }
    return switch (verdict) {
      case INTACT -> null;
      // The Sentinels' time begins later, and an election that they win must find the data.
      case DIVERGED ->
          lastingReason(from, Math.min(failoverWaitMillis, 2 * LostDataRule.FAILOVER_MILLIS));
      case BEHIND, FOREIGN, INCONCLUSIVE -> lastingReason(from);
    };
  }

  /**
   * Returns the reason for not installing a received dataset, or null.
   *
   * @param keys number of keys in that dataset
   */
  public @Nullable String refusalOfDataset(MasterLink from, MasterHistory master, long keys) {
    if (!isUnrelated(master)
        || LostDataRule.judge(master.dataset(keys), Start.UNKNOWN, own(), _ -> true)
            != Verdict.FOREIGN) {
      return null;
    }
    refuse(
        from,
        "the master restarted without its data (%d keys there, %d here)"
            .formatted(keys, keyspace.size()));
    return lastingReason(from);
  }

  private boolean isUnrelated(MasterHistory master) {
    return LostDataRule.sharedOffset(master.dataset(LostDataRule.UNKNOWN_KEYS), own()) < 0;
  }

  private Dataset own() {
    return new Dataset(store.position().history(), store.stream().offset(), keyspace.size());
  }

  private void refuse(MasterLink from, String reason) {
    if (refusal == null || !refusal.isOfCurrentOutage(from)) {
      refusal = new Refusal(from, reason, clockNanos.getAsLong());
    }
  }

  /** A refusal lasts, so that the master's dataset is not downloaded again during the wait. */
  @Nullable String lastingReason(MasterLink from) {
    return lastingReason(from, failoverWaitMillis);
  }

  private @Nullable String lastingReason(MasterLink from, long limitMillis) {
    if (!mayWait(from) || refusal == null) {
      return null;
    }
    long waitedMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - refusal.sinceNanos);
    return waitedMillis < limitMillis
        ? refusal.reason + "; waiting for a Sentinel to fail over"
        : null;
  }
}
