package dev.millrace.engine.following;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.Keyspace;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica's data when its master has come back without: the copy that this one offers is
 * not taken over while a Sentinel watches that will have a replica take its place. Who tells this
 * server to follow a master by REPLICAOF has it take over whatever that has.
 *
 * <p>Owned by: executor thread.
 */
final class LostMaster {
  /** A master has lost its data when it has less than one key where there were this many. */
  private static final int KEYS_FOR_ONE = 2;

  private final Clients clients;
  private final Keyspace keyspace;
  private final LongSupplier clockMillis;
  private long sentinel;
  private long patienceMillis;
  private @Nullable MasterLink refused;
  private long refusedSince;

  LostMaster(Clients clients, Keyspace keyspace, LongSupplier clockMillis) {
    this.clients = clients;
    this.keyspace = keyspace;
    this.clockMillis = clockMillis;
  }

  /** As long as this client is there, such a master is replaced within so long. */
  void watchedBy(Client client, long millis) {
    sentinel = client.id();
    patienceMillis = millis;
  }

  /**
   * Why a copy is not taken over, or null when it is.
   *
   * @param keys how many it has
   */
  @Nullable String refusal(MasterLink from, long keys) {
    if (keys * KEYS_FOR_ONE >= keyspace.size()) {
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

  /** The same for a server that is known to have another dataset, however many keys that has. */
  @Nullable String refusalOfUnrelated(MasterLink from) {
    return awaitsFailover(from)
        ? "the master restarted without its data, or another server has its address (no replication ID is shared); waiting for a Sentinel to fail over"
        : null;
  }

  private boolean awaitsFailover(MasterLink from) {
    long now = clockMillis.getAsLong();
    boolean hasComeBack = from.downSinceMillis() > 0;
    boolean isWatched = sentinel != 0 && clients.byId(sentinel) != null;
    if (!hasComeBack || !isWatched) {
      refused = null;
      return false;
    }
    if (refused != from) {
      refused = from;
      refusedSince = now;
    }
    return now - refusedSince <= patienceMillis;
  }
}
