package dev.millrace.engine.replication;

import dev.millrace.engine.command.CommandError;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which replicas may be the target of a FAILOVER. A stale replica is refused, because
 * writes are paused while the target catches up, which could take hours. A replica that cannot
 * accept writes is refused too.
 *
 * <p>Owned by: executor thread.
 *
 * @param lagMillis the age of the oldest write that a replica has not acknowledged
 * @param limitSeconds {@code replica-max-staleness}
 */
record HandoverRule(ToLongFunction<Replica> lagMillis, LongSupplier limitSeconds) {
  private static final Logger LOG = LoggerFactory.getLogger(HandoverRule.class);

  /**
   * Rejects a FAILOVER if every online candidate is stale or cannot accept writes. Does nothing if
   * no candidate is online. Do not change the start of the error text, because Millrace's Sentinel
   * relies on it.
   *
   * @param acceptsLag whether the operator accepts losing the writes that the target lacks
   */
  void require(List<Replica> candidates, boolean acceptsLag) {
    String refusal = null;
    for (Replica replica : candidates) {
      if (replica.isServer() && replica.state() == Replica.State.ONLINE) {
        String unfitReason = unfitReason(replica, acceptsLag);
        if (unfitReason == null) {
          return;
        }
        refusal = "FAILOVER target replica is not ready: " + replica.name() + " " + unfitReason;
      }
    }
    if (refusal != null) {
      LOG.warn("{}", refusal);
      throw new CommandError("ERR " + refusal);
    }
  }

  private @Nullable String unfitReason(Replica replica, boolean acceptsLag) {
    if (!replica.isWritable()) {
      return "cannot accept writes; see replica_write_obstacle in its INFO. REPLICAOF NO ONE on"
          + " it promotes it anyway.";
    }
    long limit = limitSeconds.getAsLong();
    long lagSeconds = lagMillis.applyAsLong(replica) / 1000;
    if (acceptsLag || limit == 0 || lagSeconds <= limit) {
      return null;
    }
    return "lacks the writes of the last "
        + lagSeconds
        + " s, which exceeds replica-max-staleness. FAILOVER TO "
        + replica.address()
        + " "
        + replica.listeningPort()
        + " FORCE TIMEOUT <ms> discards what it still lacks by then.";
  }
}
