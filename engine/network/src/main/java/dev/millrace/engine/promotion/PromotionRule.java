package dev.millrace.engine.promotion;

import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica may be promoted. A pure function, whose table is in {@code
 * docs/reference/stale-replicas.md}.
 *
 * <p>Data is judged by its age when the master was last alive, because a dead master makes no
 * writes that a replica could miss. The state of the link counts only if that age is unknown.
 */
public final class PromotionRule {
  public static final long NO_LIMIT = Long.MAX_VALUE;

  /** The rows of the table. The first one that applies is reported. */
  public enum Reason {
    INCOMPLETE,
    NEVER_SYNCED,
    SKIPPED_DATA,
    DISCONNECTED,
    TOO_OLD,
    STALE,
    UNWRITABLE
  }

  private PromotionRule() {}

  /** Returns the refusal, or null if the replica may be promoted. */
  public static @Nullable PromotionRefusal refusal(ReplicaFacts replica, PromotionRequest request) {
    Reason reason = firstReason(replica, request);
    return reason == null
        ? null
        : new PromotionRefusal(reason, explanation(reason, replica), override(replica, request));
  }

  /** Whether there is no {@link #refusal}. */
  public static boolean consents(ReplicaFacts replica, PromotionRequest request) {
    return firstReason(replica, request) == null;
  }

  private static @Nullable Reason firstReason(ReplicaFacts replica, PromotionRequest request) {
    for (Reason reason : Reason.values()) {
      if (counts(reason, request.kind(), request.mechanism()) && holds(reason, replica, request)) {
        return reason;
      }
    }
    return null;
  }

  private static boolean counts(Reason reason, Kind kind, Mechanism mechanism) {
    return switch (reason) {
      case INCOMPLETE -> true;
      case NEVER_SYNCED, TOO_OLD -> kind != Kind.FORCED;
      // The target of a FAILOVER cannot tell whether the operator has named it, or used FORCE.
      case SKIPPED_DATA -> kind != Kind.FORCED || mechanism != Mechanism.CLUSTER;
      // Redis's Sentinel skips such a replica in a manual failover too.
      case DISCONNECTED -> kind != Kind.FORCED || mechanism == Mechanism.SENTINEL;
      case STALE -> kind == Kind.PLANNED;
      // Even a forced FAILOVER replaces a master that works.
      case UNWRITABLE ->
          kind == Kind.PLANNED || (kind == Kind.FORCED && mechanism == Mechanism.FAILOVER);
    };
  }

  private static boolean holds(Reason reason, ReplicaFacts replica, PromotionRequest request) {
    long dead = request.masterDeadMillis();
    return switch (reason) {
      case INCOMPLETE -> replica.content() == Content.INCOMPLETE;
      case NEVER_SYNCED -> replica.content() == Content.NEVER_SYNCED;
      case SKIPPED_DATA -> replica.content() == Content.SKIPPED_DATA;
      case DISCONNECTED ->
          isJudgedByLink(replica) && replica.linkDownMillis() - dead > request.ageLimitMillis();
      case TOO_OLD -> replica.dataAgeMillis() - dead > request.ageLimitMillis();
      case STALE -> replica.lagMillis() - dead > replica.lagLimitMillis();
      case UNWRITABLE -> replica.writeObstacle() != null;
    };
  }

  private static boolean isJudgedByLink(ReplicaFacts replica) {
    return replica.dataAgeMillis() == ReplicaFacts.UNKNOWN;
  }

  private static String explanation(Reason reason, ReplicaFacts replica) {
    return switch (reason) {
      case INCOMPLETE ->
          "it cannot serve all of its master's data: replication is stuck (see INFO replication), a"
              + " write has failed or waits to be applied, a full sync is incomplete, or a cluster"
              + " node has keys outside database 0";
      case NEVER_SYNCED -> "it has never synced with this master";
      case SKIPPED_DATA ->
          "it has skipped data of unsupported types (see INFO persistence), a full sync"
              + " (repl-sync-less) or recent writes (repl-apply-delay), and its promotion would"
              + " erase that data";
      case DISCONNECTED ->
          "the age of its data is unknown, and its link has been down for too long or has never"
              + " been up";
      case TOO_OLD -> "its data is " + ReplicaFacts.describeAge(replica.dataAgeMillis());
      case STALE ->
          "its data is "
              + ReplicaFacts.describeAge(replica.lagMillis())
              + ", which exceeds replica-max-staleness";
      case UNWRITABLE -> "it cannot accept writes: " + replica.writeObstacle();
    };
  }

  private static String override(ReplicaFacts replica, PromotionRequest request) {
    Mechanism mechanism = request.mechanism();
    // SENTINEL FAILOVER is forced only while the master is down.
    boolean canForce = mechanism != Mechanism.SENTINEL || request.kind() != Kind.PLANNED;
    return canForce && consents(replica, request.forced()) ? mechanism.force : mechanism.lastResort;
  }
}
