package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.promotion.PromotionRefusal;
import dev.millrace.engine.promotion.PromotionRequest;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import org.jspecify.annotations.Nullable;

/** Applies the {@link PromotionRule} to a replica, with the facts that a Sentinel has observed. */
final class ReplicaFitness {
  /** The limit on the age of the data, in multiples of {@code down-after-milliseconds}. */
  private static final int AGE_LIMIT_PERIODS = 10;

  /** A replica whose data may be of any age reports the Unix time, which is above this value. */
  private static final long UNBOUNDED_MILLIS = 1_000_000_000_000L;

  /** The default of {@code replica-max-staleness}, which a replica does not report. */
  private static final long USUAL_LAG_LIMIT_MILLIS = 10_000;

  private final Clock clock;

  ReplicaFitness(Clock clock) {
    this.clock = clock;
  }

  /**
   * Returns the refusal, or null if the replica may be promoted. Times are those of its last
   * report.
   */
  @Nullable PromotionRefusal refusal(Replica replica, Kind kind) {
    Master master = replica.master();
    long pingPeriod = Math.min(master.downAfter(), clock.period(Period.PING));
    long deadMillis = Math.max(0, replica.reportedAt - master.aliveAt - pingPeriod);
    long ageMillis = dataAge(replica, deadMillis);
    Following following = replica.report.following();
    // A master that has become a replica will not recover without a failover, so a refusal for age
    // would gain nothing.
    boolean hasLimits = master.role != Role.REPLICA;
    // A replica says only that it is beyond its own limit, which may be lower than the default.
    long lagLimit =
        hasLimits && following.age() == Following.Age.STALE
            ? Math.min(USUAL_LAG_LIMIT_MILLIS, ageMillis - pingPeriod)
            : PromotionRule.NO_LIMIT;
    long ageLimit = hasLimits ? master.downAfter() * AGE_LIMIT_PERIODS : PromotionRule.NO_LIMIT;
    return PromotionRule.refusal(
        new ReplicaFacts(
            hasNeverSynced(replica) ? Content.NEVER_SYNCED : Content.COMPLETE,
            ageMillis,
            replica.report.linkDownMillis(),
            ageMillis,
            lagLimit,
            following.isWritable() ? null : ReplicaFacts.REMOTE_OBSTACLE),
        new PromotionRequest(Mechanism.SENTINEL, kind, deadMillis, ageLimit));
  }

  private static long dataAge(Replica replica, long masterDeadMillis) {
    Following following = replica.report.following();
    long reported = Math.max(0, replica.report.linkDownMillis());
    if (following.age() == Following.Age.UNKNOWN) {
      // A Millrace master reports the lag of a stock replica, which holds until it has caught up.
      boolean isBehind =
          replica.lag.millis() > 0 && following.offset() < replica.lag.masterOffset();
      return isBehind
          ? Math.max(reported, replica.lag.millis() + masterDeadMillis)
          : ReplicaFacts.UNKNOWN;
    }
    if (hasFollowedOnlyPredecessor(replica)) {
      // The predecessor may have lived on, but the replica lacks every write since the failover.
      return Math.max(following.ageMillis(), replica.reportedAt - replica.master().promotedAt);
    }
    return reported > UNBOUNDED_MILLIS ? ReplicaFacts.UNBOUNDED : reported;
  }

  /**
   * Whether the replica may never have synced with the current master. Promoting it would lose all
   * writes that the master has ever accepted.
   */
  private static boolean hasNeverSynced(Replica replica) {
    Master master = replica.master();
    InfoReport report = replica.report;
    if (master.lineage.isCurrentIn(report)) {
      return false;
    }
    // The master's key count may be old or unknown. A blank server has offset 0, or 1 in Redis.
    boolean isBlank = report.linkDownMillis() < 0 && report.following().offset() <= 1;
    boolean hasReturnedEmpty = report.keys() == 0 && (isBlank || master.lastRecognized.keys() > 0);
    if (replica.role == Role.MASTER || hasReturnedEmpty || report.following().isUnsynced()) {
      return true;
    }
    // Right after a failover, an up-to-date replica may still be connecting to the new master.
    boolean hasLostItsLink =
        !report.following().isLinkUp()
            && report.linkDownMillis() >= 0
            && !report.following().wasNeverLinked();
    return switch (replica.pastRole) {
      case FORMER_MASTER -> true;
      case FOLLOWED_MASTER -> false;
      case UNKNOWN ->
          master.lineage.isCurrentKnown()
              ? !hasLostItsLink && !hasFollowedOnlyPredecessor(replica)
              : hasNoRecordOfASync(report);
    };
  }

  /**
   * For the rolling upgrade from 0.10.0, whose replicas do not report whether they have synced. One
   * with an AOF remembers the age of its data, until it becomes a master.
   */
  private static boolean hasNoRecordOfASync(InfoReport report) {
    Following following = report.following();
    return following.writesEnd() == Long.MAX_VALUE
        && following.wasNeverLinked()
        && following.ageMillis() < 0
        && report.durableOffset() > 0;
  }

  /**
   * Whether the replica has been in sync with an earlier master since its own start, and has not
   * reached the current one.
   */
  private static boolean hasFollowedOnlyPredecessor(Replica replica) {
    Master master = replica.master();
    InfoReport report = replica.report;
    Following following = report.following();
    return master.lineage.isCurrentKnown()
        && !master.lineage.isCurrentIn(report)
        && master.lastRecognized.historyIds().contains(report.history().id())
        && following.ageMillis() >= 0
        && following.ageMillis() <= report.origin().uptimeMillis()
        && (!following.isLinkUp() || report.linkDownMillis() > 0 || knowsTimeOfFailover(master));
  }

  /**
   * A Sentinel that started after the failover cannot know its time. One that was partitioned may
   * have learned of it late, and asks its peers only once the master is down ({@link Inquiry}).
   */
  private static boolean knowsTimeOfFailover(Master master) {
    return master.isDown
        && master.restart == null
        && master.replicas.stream().anyMatch(one -> one.pastRole == Replica.Past.FORMER_MASTER);
  }
}
