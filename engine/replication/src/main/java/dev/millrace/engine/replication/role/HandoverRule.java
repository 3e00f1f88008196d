package dev.millrace.engine.replication.role;

import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.promotion.PromotionRefusal;
import dev.millrace.engine.promotion.PromotionRequest;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import dev.millrace.engine.replication.attached.Replica;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link PromotionRule} to the targets of a FAILOVER, with the facts that a master has
 * about its replicas.
 *
 * <p>Owned by: executor thread.
 *
 * @param lagMillis the age of the oldest write that a replica has not acknowledged
 * @param limitSeconds {@code replica-max-staleness}
 */
public record HandoverRule(ToLongFunction<Replica> lagMillis, LongSupplier limitSeconds) {
  private static final Logger LOG = LoggerFactory.getLogger(HandoverRule.class);

  /**
   * Rejects a FAILOVER if the rule refuses every online candidate. Does nothing if no candidate is
   * online.
   */
  void require(List<Replica> candidates, Kind kind) {
    String refusal = null;
    for (Replica replica : candidates) {
      if (replica.isOnlineServer()) {
        PromotionRefusal found = refusal(replica, kind);
        if (found == null) {
          return;
        }
        String target = replica.address() + " " + replica.options().listeningPort();
        refusal = replica.name() + ": " + found.message().replace("<host> <port>", target);
      }
    }
    if (refusal != null) {
      LOG.warn("FAILOVER target replica is not ready: {}", refusal);
      throw new CommandError(ErrorTexts.FAILOVER_TARGET_NOT_READY + ": " + refusal);
    }
  }

  /** Whether a FAILOVER that has begun may still choose this replica, once it has caught up. */
  boolean remainsCandidate(Replica replica) {
    return refusal(replica, Kind.FORCED) == null;
  }

  private @Nullable PromotionRefusal refusal(Replica replica, Kind kind) {
    long lag = lagMillis.applyAsLong(replica);
    long limit = limitSeconds.getAsLong();
    return PromotionRule.refusal(
        new ReplicaFacts(
            replica.options().lacksData() ? Content.SKIPPED_DATA : Content.COMPLETE,
            lag,
            0,
            lag,
            limit == 0 ? PromotionRule.NO_LIMIT : TimeUnit.SECONDS.toMillis(limit),
            replica.isWritable() ? null : ReplicaFacts.REMOTE_OBSTACLE),
        PromotionRequest.ofAnyAge(Mechanism.FAILOVER, kind));
  }
}
