package dev.millrace.engine.replication.resync;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncDecision.Outcome;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.replication.absent.AbsentReplica;
import dev.millrace.engine.replication.attached.Replica;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a stock replica from being promoted while it replays old writes. It reports its link as up
 * from the first byte of a partial resync, which is all that a stock Sentinel or its own cluster
 * election asks. During a full sync it reports the link as down.
 *
 * <p>Owned by: executor thread.
 */
public final class PromotableStockReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(PromotableStockReplicas.class);

  // A Sentinel that restarts or loses its connection still watches this master.
  private static final long SENTINEL_MEMORY_MILLIS = 60_000;

  private final Config config;
  private final Clients clients;
  private final ReplicationStream stream;
  private final LongUnaryOperator ageMillis;
  private final Cooldown sinceSentinelSeen = new Cooldown(SENTINEL_MEMORY_MILLIS);

  /**
   * Creates the rule.
   *
   * @param ageMillis the maximum age of the byte at an offset; -1 if unknown
   */
  public PromotableStockReplicas(
      Config config, Clients clients, ReplicationStream stream, LongUnaryOperator ageMillis) {
    this.config = config;
    this.clients = clients;
    this.stream = stream;
    this.ageMillis = ageMillis;
  }

  /** Counts a stock Sentinel as connected just now. */
  public void sawSentinel(long nowMillis) {
    sinceSentinelSeen.start(nowMillis);
  }

  /** Whether a stock Sentinel was seen within the last minute. A restart must remember that. */
  public boolean remembersSentinel(long nowMillis) {
    return !sinceSentinelSeen.isOver(nowMillis);
  }

  void disconnected(Client client, long nowMillis) {
    if (SentinelRequests.isStockSentinel(client)) {
      sawSentinel(nowMillis);
    }
  }

  /** Looks for a stock Sentinel. Call once a second while any replica is known. */
  void tick(long nowMillis) {
    if (isSentinelConnected()) {
      sawSentinel(nowMillis);
    }
  }

  /** Whether a failover could promote this replica without knowing the age of its data. */
  boolean includes(Replica replica, long nowMillis) {
    return isCandidate(replica) && isWatched(nowMillis);
  }

  /** As {@link #includes(Replica, long)}, for one that is away. */
  public boolean includes(AbsentReplica replica, long nowMillis) {
    return replica.isStock() && isOn() && isWatched(nowMillis);
  }

  private boolean isWatched(long nowMillis) {
    return config.cluster.enabled.value() || remembersSentinel(nowMillis) || isSentinelConnected();
  }

  private boolean isSentinelConnected() {
    return clients.all().stream().anyMatch(SentinelRequests::isStockSentinel);
  }

  /** Decides the PSYNC of a replica that this rule includes. */
  public ResyncDecision decideCautiously(ResyncRequest request) {
    return ResyncPolicy.decideForPromotableStock(
        request,
        ageMillis.applyAsLong(request.requestedStart()),
        config.replication.replicaMaxStaleness.value() * 1000);
  }

  /**
   * Decides a PSYNC, and marks a replica that may replay old writes only for lack of a Sentinel.
   */
  ResyncDecision decide(Replica replica, ResyncRequest request, long nowMillis) {
    // The second PSYNC of a dual-channel sync belongs to a full sync.
    if (isCandidate(replica) && replica.channel() == null && isStale(request)) {
      if (isWatched(nowMillis)) {
        return decideCautiously(request);
      }
      replica.replaysOldWrites(true);
    }
    return ResyncPolicy.decide(request);
  }

  /**
   * Whether a marked replica must be disconnected, because a stock Sentinel has appeared since its
   * PSYNC. Unmarks one that has caught up.
   *
   * @param reconnect the request that it would send then
   */
  boolean mustDisconnect(Replica replica, ResyncRequest reconnect, long nowMillis) {
    replica.replaysOldWrites(decideCautiously(reconnect).outcome() == Outcome.FULL);
    if (!replica.replaysOldWrites() || !includes(replica, nowMillis)) {
      return false;
    }
    LOG.warn(
        "Disconnecting replica {} for a full sync: a stock Sentinel has connected, and could promote"
            + " it while it replays old writes (see repl-stock-replicas-promotable)",
        replica.name());
    return true;
  }

  private boolean isStale(ResyncRequest request) {
    return decideCautiously(request).outcome() != ResyncPolicy.decide(request).outcome();
  }

  private boolean isCandidate(Replica replica) {
    return isOn() && replica.isStock();
  }

  private boolean isOn() {
    return config.replication.replStockReplicasPromotable.value() && !stream.isFollowing();
  }
}
