package dev.millrace.engine.replication.attached;

import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.config.ReplicationSettings;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces {@code min-replicas-to-write}. As in Redis, a good replica must have contacted the
 * master within {@code min-replicas-max-lag} seconds. It must also be promotable, and have
 * acknowledged every write older than that limit.
 *
 * <p>Owned by: executor thread.
 */
public final class MinReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(MinReplicas.class);
  private static final long WARN_INTERVAL_MILLIS = 60_000;

  private final List<Replica> attached;
  private final ToLongFunction<Replica> lagMillis;
  private final ReplicationSettings settings;
  private final UncountedTools tools;
  private final Cooldown warning = new Cooldown(WARN_INTERVAL_MILLIS);

  /**
   * Creates the check over {@code replicas}.
   *
   * @param lagMillis the age of the oldest write that a replica has not acknowledged
   */
  public MinReplicas(
      Replicas replicas, ToLongFunction<Replica> lagMillis, ReplicationSettings settings) {
    this.attached = replicas.attached();
    this.tools = new UncountedTools(replicas);
    this.lagMillis = lagMillis;
    this.settings = settings;
  }

  /** Returns the NOREPLICAS error if there are too few good replicas; otherwise null. */
  public @Nullable String refusal(long nowMillis) {
    if (!isOn() || goodCount(nowMillis) >= settings.minReplicasToWrite.value()) {
      return null;
    }
    warnOfLag(nowMillis);
    tools.warnIfNeeded("min-replicas-to-write", settings.minReplicasToWrite.value(), nowMillis);
    return "NOREPLICAS Not enough good replicas to write.";
  }

  public boolean isOn() {
    return settings.minReplicasToWrite.value() > 0 && settings.minReplicasMaxLag.value() > 0;
  }

  /** The number of replicas that count toward {@code min-replicas-to-write}. */
  public int goodCount(long nowMillis) {
    int count = 0;
    for (int i = 0; i < attached.size(); i++) {
      Replica replica = attached.get(i);
      if (isAlive(replica, nowMillis) && !lags(replica)) {
        count++;
      }
    }
    return count;
  }

  private boolean isAlive(Replica replica, long nowMillis) {
    return replica.isCopy()
        && nowMillis - replica.ackMillis() <= settings.minReplicasMaxLag.value() * 1000;
  }

  /**
   * Whether the replica's oldest unacknowledged write is older than {@code min-replicas-max-lag}.
   * The age is rounded down to whole seconds, because replicas acknowledge only once a second.
   * {@code replica-max-staleness 0} turns this check off.
   */
  private boolean lags(Replica replica) {
    return settings.replicaMaxStaleness.value() > 0
        && lagMillis.applyAsLong(replica) / 1000 > settings.minReplicasMaxLag.value();
  }

  private void warnOfLag(long nowMillis) {
    for (int i = 0; i < attached.size(); i++) {
      Replica replica = attached.get(i);
      if (isAlive(replica, nowMillis) && lags(replica) && warning.restartIfOver(nowMillis)) {
        LOG.warn(
            "Refusing writes with NOREPLICAS: replica {} lacks the writes of the last {} s, which"
                + " exceeds min-replicas-max-lag. CONFIG SET min-replicas-to-write 0 accepts writes"
                + " without it.",
            replica.name(),
            lagMillis.applyAsLong(replica) / 1000);
      }
    }
  }
}
