package dev.millrace.engine.promotion;

/**
 * The circumstances of a promotion.
 *
 * @param masterDeadMillis the time since the master was last alive, as far as that is known
 * @param ageLimitMillis how old the data may have been then, or {@link PromotionRule#NO_LIMIT}
 */
public record PromotionRequest(
    Mechanism mechanism, Kind kind, long masterDeadMillis, long ageLimitMillis) {
  /** Why a replica is to be promoted. */
  public enum Kind {
    /** The master has failed. */
    AUTOMATIC,

    /** An operator replaces a working master, so a refusal causes no outage. */
    PLANNED,

    /** An operator accepts the loss of writes. */
    FORCED
  }

  /** What carries out the promotion, with its commands that override a refusal. */
  public enum Mechanism {
    SENTINEL("SENTINEL FAILOVER", "REPLICAOF NO ONE"),
    CLUSTER("CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER TAKEOVER"),
    FAILOVER("FAILOVER TO <host> <port> FORCE TIMEOUT <ms>", "REPLICAOF NO ONE"),
    VOTERS("MILLRACE CONSENSUS TAKEOVER FORCE", "MILLRACE CONSENSUS TAKEOVER FORCE");

    /** Requests a {@link Kind#FORCED} promotion. */
    final String force;

    /** Promotes without consulting the rule. */
    final String lastResort;

    Mechanism(String force, String lastResort) {
      this.force = force;
      this.lastResort = lastResort;
    }
  }

  /** A request that sets no limit on the age of the data. */
  public static PromotionRequest ofAnyAge(Mechanism mechanism, Kind kind) {
    return new PromotionRequest(mechanism, kind, 0, PromotionRule.NO_LIMIT);
  }

  PromotionRequest forced() {
    return new PromotionRequest(mechanism, Kind.FORCED, masterDeadMillis, ageLimitMillis);
  }
}
