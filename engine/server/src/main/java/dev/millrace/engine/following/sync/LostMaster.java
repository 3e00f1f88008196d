package dev.millrace.engine.following.sync;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Protects a replica's data when its master restarts with an empty dataset. A full sync would erase
 * the replica's data too. So if a Sentinel is connected, the replica refuses the sync for a while,
 * to give the Sentinel time to fail over. After an explicit REPLICAOF, the full sync is always
 * accepted.
 *
 * <p>Owned by: executor thread.
 */
public final class LostMaster {
  /**
   * The master is assumed to have lost its data if the replica has more than {@value} times as many
   * keys as the master.
   */
  private static final int KEY_LOSS_RATIO = 2;

  private final Clients clients;
  private final Keyspace keyspace;
  private final LongSupplier clockNanos;
  private long sentinel;
  private long failoverWaitMillis;
  private @Nullable MasterLink refused;
  private long refusedSinceNanos;

  public LostMaster(Clients clients, Keyspace keyspace, LongSupplier clockNanos) {
    this.clients = clients;
    this.keyspace = keyspace;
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
   * Returns the reason for refusing a full sync, or null to accept it.
   *
   * @param keys number of keys in the received dataset
   */
  @Nullable String refusal(MasterLink from, long keys) {
    if (keys * KEY_LOSS_RATIO >= keyspace.size()) {
      refused = null;
      return null;
    }
    return awaitsFailover(from)
        ? "the master restarted without its data ("
            + keys
            + " keys there, "
            + keyspace.size()
            + " here); waiting for a Sentinel to fail over"
        : null;
  }

  /**
   * Decides whether to accept a full sync from a master that has no replication ID in common with
   * us. Unlike {@link #refusal}, this method does not compare key counts.
   *
   * @return the reason for refusing the sync, or null to accept it
   */
  @Nullable String refusalOfUnrelated(MasterLink from) {
    return awaitsFailover(from)
        ? "the master restarted without its data, or another server has its address (no replication ID is shared); waiting for a Sentinel to fail over"
        : null;
  }

  private boolean awaitsFailover(MasterLink from) {
    boolean isReconnect = from.wasLost();
    boolean isWatched = sentinel != 0 && clients.byId(sentinel) != null;
    if (!isReconnect || !isWatched) {
      refused = null;
      return false;
    }
    long now = clockNanos.getAsLong();
    // A link outlives its connections, and each outage gets its own wait.
    if (refused != from || from.history().wasLostAfter(refusedSinceNanos)) {
      refused = from;
      refusedSinceNanos = now;
    }
    return TimeUnit.NANOSECONDS.toMillis(now - refusedSinceNanos) <= failoverWaitMillis;
  }
}
