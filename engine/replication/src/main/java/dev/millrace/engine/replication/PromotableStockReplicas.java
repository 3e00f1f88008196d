package dev.millrace.engine.replication;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.pipeline.ReplicationStream;
import java.util.function.LongUnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a stock replica from being promoted while it replays old writes. It reports its link as up
 * from the first byte of a partial resync, which is all that a stock Sentinel or its own cluster
 * election asks. During a full sync it reports the link as down.
 *
 * <p>Owned by: executor thread.
 */
final class PromotableStockReplicas {
  private static final String HELLO_CHANNEL = "__sentinel__:hello";

  // Our own Sentinels have "millrace" before the last word.
  private static final Pattern SENTINEL_NAME = Pattern.compile("sentinel-\\w{8}-(cmd|pubsub)");

  // A Sentinel tries to connect once a second.
  private static final long SENTINEL_RECONNECT_MILLIS = 2000;

  // A Sentinel that restarts or loses its connection still watches this master.
  private static final long SENTINEL_MEMORY_MILLIS = 60_000;

  private final Config config;
  private final Clients clients;
  private final ReplicationStream stream;
  private final LongUnaryOperator ageMillis;
  private final Cooldown sinceStart = new Cooldown(SENTINEL_RECONNECT_MILLIS);
  private final Cooldown sinceSentinelLeft = new Cooldown(SENTINEL_MEMORY_MILLIS);

  /**
   * Creates the rule.
   *
   * @param ageMillis the maximum age of the byte at an offset; -1 if unknown
   */
  PromotableStockReplicas(
      Config config, Clients clients, ReplicationStream stream, LongUnaryOperator ageMillis) {
    this.config = config;
    this.clients = clients;
    this.stream = stream;
    this.ageMillis = ageMillis;
  }

  void loaded(long nowMillis) {
    sinceStart.start(nowMillis);
  }

  void disconnected(Client client, long nowMillis) {
    if (isStockSentinel(client)) {
      sinceSentinelLeft.start(nowMillis);
    }
  }

  /** Whether a failover could promote this replica without knowing the age of its data. */
  boolean includes(Replica replica, long nowMillis) {
    return isCandidate(replica) && isWatched(nowMillis);
  }

  /** As {@link #includes(Replica, long)}, for one that is away. */
  boolean includes(AbsentReplica replica, long nowMillis) {
    return replica.isStock() && isOn() && isWatched(nowMillis);
  }

  private boolean isWatched(long nowMillis) {
    return config.cluster.enabled.value()
        || !sinceSentinelLeft.isOver(nowMillis)
        || clients.all().stream().anyMatch(PromotableStockReplicas::isStockSentinel);
  }

  /** Decides the PSYNC of a replica that this rule includes. */
  ResyncDecision decideCautiously(ResyncRequest request) {
    return ResyncPolicy.decideForPromotableStock(
        request,
        ageMillis.applyAsLong(request.requestedStart()),
        config.replication.replicaMaxStaleness.value() * 1000);
  }

  /**
   * Decides a PSYNC. Returns null if the decision depends on Sentinels that may not have
   * reconnected since the start.
   */
  @Nullable ResyncDecision decide(Replica replica, ResyncRequest request, long nowMillis) {
    ResyncDecision ordinary = ResyncPolicy.decide(request);
    // The second PSYNC of a dual-channel sync belongs to a full sync.
    if (!isCandidate(replica) || replica.channel() != null) {
      return ordinary;
    }
    ResyncDecision cautious = decideCautiously(request);
    if (cautious.outcome() == ordinary.outcome() || includes(replica, nowMillis)) {
      return cautious;
    }
    return sinceStart.isOver(nowMillis) ? ordinary : null;
  }

  private boolean isCandidate(Replica replica) {
    return isOn() && replica.isStock();
  }

  private boolean isOn() {
    return config.replication.replStockReplicasPromotable.value() && !stream.isFollowing();
  }

  private static boolean isStockSentinel(Client client) {
    String name = client.name();
    if (!name.isEmpty()) {
      return name.startsWith("sentinel-") && SENTINEL_NAME.matcher(name).matches();
    }
    // An ACL rule or rename-command may deny a Sentinel its name.
    Subscriptions subscriptions = client.subscriptions();
    return subscriptions != null && subscriptions.isOnlyTo(HELLO_CHANNEL);
  }
}
