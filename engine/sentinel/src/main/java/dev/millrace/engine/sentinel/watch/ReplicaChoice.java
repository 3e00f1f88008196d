package dev.millrace.engine.sentinel.watch;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Selects the replica to promote. Replicas that share the master's replication history come first.
 * Ties are broken by lowest priority number, highest applied offset, highest fsynced offset, and
 * smallest run ID. A stale replica is selected only at an operator's request.
 */
final class ReplicaChoice {
  private static final int MAX_MISSED_PINGS = 5;
  private static final int MAX_MISSED_REPORTS = 3;
  private static final int MAX_LINK_DOWN_PERIODS = 10;

  /**
   * A replica that does not know the age of its data reports the current Unix time as the age. So
   * any age above this value means "unknown".
   */
  private static final long UNBOUNDED_MILLIS = 1_000_000_000_000L;

  private final Clock clock;

  ReplicaChoice(Clock clock) {
    this.clock = clock;
  }

  /** Whether all reachable replicas have reported since the given time. */
  static boolean haveAllReported(Master master, long since) {
    return master.replicas.stream()
        .allMatch(one -> one.isDown || one.link.isBroken() || one.reportedAt >= since);
  }

  /** The best replica, or null if none is eligible. */
  @Nullable Replica best(Master master, Failover.Cause cause) {
    List<Replica> healthy =
        master.replicas.stream()
            .filter(replica -> isHealthy(replica, master))
            .filter(replica -> master.isDown || replica.report.following().isWritable())
            .toList();
    List<Replica> current =
        healthy.stream().filter(replica -> !isStale(replica) && !isTooOld(replica)).toList();
    boolean acceptsLoss = cause == Failover.Cause.FORCED && master.isDown;
    List<Replica> candidates = current.isEmpty() && acceptsLoss ? healthy : current;
    History history = history(master, candidates);
    return candidates.stream().min(order(history)).orElse(null);
  }

  /**
   * Explains why a healthy replica cannot be promoted, with the remedy. Returns null if the replica
   * is unhealthy or can be promoted.
   */
  @Nullable String rejectionReason(Replica replica) {
    Master master = replica.master();
    if (!isHealthy(replica, master)) {
      return null;
    }
    if (isStale(replica)) {
      return "it lacks this master's writes; start the master, or run SENTINEL FAILOVER to discard them";
    }
    if (!isTooOld(replica)) {
      return replica.report.following().isWritable()
          ? null
          : "it cannot accept writes; see replica_write_obstacle in its INFO";
    }
    long millis = Math.max(replica.report.linkDownMillis(), reportedLag(replica));
    return "its data is "
        + (millis > UNBOUNDED_MILLIS ? "of unknown age" : "up to " + millis / 1000 + " s old")
        + (master.isDown
            ? "; start the master, or run SENTINEL FAILOVER to discard the writes that it lacks"
            : "; wait until it has caught up, or send it REPLICAOF NO ONE to discard the writes that it lacks");
  }

  /**
   * Whether the replica's data is too old for a promotion: it has been disconnected for too long,
   * or lags too far behind. The same time limit applies to both.
   */
  private boolean isTooOld(Replica replica) {
    Master master = replica.master();
    if (master.role == Role.REPLICA) {
      return false;
    }
    // While the master is up, the failover is not urgent. So in that case also reject a replica
    // that reports its own data as stale.
    return (!master.isDown && replica.report.following().age() == Following.Age.STALE)
        || wasDisconnectedTooLong(replica)
        || reportedLag(replica) > master.settings.downAfter * MAX_LINK_DOWN_PERIODS;
  }

  /**
   * Returns the replica's lag in milliseconds, as shown in the master's last INFO. Returns 0 if
   * that figure should be ignored: the replica has since caught up, or its own INFO says how old
   * its data is.
   */
  private static long reportedLag(Replica replica) {
    Following following = replica.report.following();
    return following.age() == Following.Age.UNKNOWN
            && following.offset() < replica.lag.masterOffset()
        ? replica.lag.millis()
        : 0;
  }

  private boolean wasDisconnectedTooLong(Replica replica) {
    Master master = replica.master();
    long downTime = master.isDown ? clock.since(master.downSince) : 0;
    // If the master has itself become a replica, allow any disconnection time. That master will not
    // recover without a failover, so rejecting its replicas would gain nothing.
    return master.role != Role.REPLICA
        && replica.report.linkDownMillis()
            > downTime + master.settings.downAfter * MAX_LINK_DOWN_PERIODS;
  }

  /**
   * Whether it is possible that the replica has never synced with the current master. Promoting
   * such a replica would lose all writes that the master has ever accepted. The master's own copy
   * would be overwritten when it rejoins as a replica.
   */
  private static boolean isStale(Replica replica) {
    Master master = replica.master();
    InfoReport report = replica.report;
    if (master.lineage.isCurrentIn(report)) {
      return false;
    }
    if (replica.role == Role.MASTER || (report.keys() == 0 && master.lastRecognized.keys() > 0)) {
      return true;
    }
    // A broken replication link alone does not make a replica stale. Right after a failover, an
    // up-to-date replica may still be connecting to the new master.
    boolean hasLostItsLink =
        !report.following().isLinkUp()
            && report.linkDownMillis() >= 0
            && !report.following().wasNeverLinked();
    return switch (replica.pastRole) {
      case FORMER_MASTER -> true;
      case FOLLOWED_MASTER -> false;
      case UNKNOWN -> master.lineage.isCurrentKnown() && !hasLostItsLink;
    };
  }

  private boolean isHealthy(Replica replica, Master master) {
    long ping = clock.period(Period.PING) * MAX_MISSED_PINGS;
    // The maximum age of the replica's last INFO reply. It is shorter while the master is down,
    // because replicas are then polled every second.
    long report = master.isDown ? ping : clock.period(Period.INFO) * MAX_MISSED_REPORTS;
    return !replica.isDown
        && !replica.isUnrelatedReplica()
        && !replica.link.isBroken()
        && clock.since(replica.link.availableAt) <= ping
        && replica.report.following().priority() != 0
        && clock.since(replica.reportedAt) <= report
        // A long disconnection from the master disqualifies a replica only if the age of its data
        // is unknown. If the age is known, an operator may accept the data loss and force a
        // failover.
        && (replica.report.following().age() != Following.Age.UNKNOWN
            || !wasDisconnectedTooLong(replica));
  }

  /**
   * Chooses the replication history in which the candidates' offsets are compared. Offsets of
   * different histories are not comparable. Prefers the master's last history. If no candidate
   * shares it, uses the most common history among the candidates.
   */
  private static History history(Master master, List<Replica> candidates) {
    Restart restart = master.restart;
    History last = restart == null ? master.report.history() : restart.before();
    List<History> histories = candidates.stream().map(one -> one.report.history()).toList();
    if (last.isKnown() && histories.stream().anyMatch(one -> one.commonWith(last) >= 0)) {
      return last;
    }
    Map<String, Long> counts = histories.stream().collect(groupingBy(History::id, counting()));
    return histories.stream().max(comparing(one -> counts.get(one.id()))).orElse(last);
  }

  private static Comparator<Replica> order(History history) {
    ToLongFunction<Replica> common = replica -> replica.report.history().commonWith(history);
    Comparator<Replica> byHistory = comparing(replica -> common.applyAsLong(replica) < 0);
    return byHistory
        .thenComparingInt(replica -> replica.report.following().priority())
        .thenComparingLong(replica -> -common.applyAsLong(replica))
        .thenComparingLong(replica -> -replica.report.durableOffset())
        .thenComparing(replica -> replica.runId.isEmpty())
        .thenComparing(replica -> replica.runId, String.CASE_INSENSITIVE_ORDER);
  }
}
