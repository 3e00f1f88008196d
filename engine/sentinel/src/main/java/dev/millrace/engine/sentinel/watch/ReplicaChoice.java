package dev.millrace.engine.sentinel.watch;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import dev.millrace.engine.promotion.PromotionRefusal;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Selects the replica to promote. Replicas with writes that the master has lost come first, and
 * then those that share its replication history. Ties are broken by lowest priority number, highest
 * applied offset, an AOF without a gap, highest fsynced offset, and smallest run ID. A stale
 * replica is selected only at an operator's request.
 */
final class ReplicaChoice {
  private static final int MAX_MISSED_PINGS = 5;
  private static final int MAX_MISSED_REPORTS = 3;

  private final Clock clock;
  private final ReplicaFitness fitness;

  ReplicaChoice(Clock clock) {
    this.clock = clock;
    this.fitness = new ReplicaFitness(clock);
  }

  /** Whether all reachable replicas have reported since the given time. */
  static boolean haveAllReported(Master master, long since) {
    return master.replicas.stream()
        .allMatch(one -> one.isDown || one.link.isBroken() || one.reportedAt >= since);
  }

  /** The best replica, or null if none is eligible. */
  @Nullable Replica best(Master master, Failover.Cause cause) {
    List<Replica> candidates = candidates(master, unforcedKind(master));
    if (candidates.isEmpty() && cause == Failover.Cause.FORCED && master.isDown) {
      candidates = candidates(master, Kind.FORCED);
    }
    History history = history(master, candidates);
    return candidates.stream()
        .min(lostWritesFirst(master.restart).thenComparing(order(history)))
        .orElse(null);
  }

  /** Whether an automatic failover could choose this replica. */
  boolean isPromotable(Replica replica) {
    return candidates(replica.master(), Kind.AUTOMATIC).contains(replica);
  }

  private static Comparator<Replica> lostWritesFirst(@Nullable Restart restart) {
    return comparing(replica ->
        restart == null || !restart.hasLostData() || !LostData.hasLostWrites(replica, restart));
  }

  private List<Replica> candidates(Master master, Kind kind) {
    return master.replicas.stream()
        .filter(replica -> isHealthy(replica, master) && fitness.refusal(replica, kind) == null)
        .toList();
  }

  /** Why a healthy replica cannot be promoted; null if it is unhealthy or can be promoted. */
  @Nullable PromotionRefusal refusal(Replica replica) {
    Master master = replica.master();
    return isHealthy(replica, master) ? fitness.refusal(replica, unforcedKind(master)) : null;
  }

  /** Why a replica cannot be promoted without force; null if it can. */
  @Nullable String obstacle(Replica replica) {
    PromotionRefusal refusal = refusal(replica);
    return refusal != null ? refusal.explanation() : ailment(replica, replica.master());
  }

  private static Kind unforcedKind(Master master) {
    return master.isDown ? Kind.AUTOMATIC : Kind.PLANNED;
  }

  private boolean isHealthy(Replica replica, Master master) {
    return ailment(replica, master) == null;
  }

  private @Nullable String ailment(Replica replica, Master master) {
    long ping = clock.period(Period.PING) * MAX_MISSED_PINGS;
    // The maximum age of the replica's last INFO reply. It is shorter while the master is down,
    // because replicas are then polled every second.
    long report = master.isDown ? ping : clock.period(Period.INFO) * MAX_MISSED_REPORTS;
    if (replica.isUnrelatedReplica()) {
      return "its data is not from this master";
    } else if (replica.isDown
        || replica.link.isBroken()
        || clock.since(replica.link.availableAt) > ping) {
      return "it is down, or this Sentinel cannot reach it";
    } else if (replica.report.following().priority() == 0) {
      return "it reports priority 0: that is its replica-priority, or it is delayed or lacks data";
    }
    return clock.since(replica.reportedAt) > report ? "it does not reply to INFO" : null;
  }

  /**
   * Chooses the replication history in which the candidates' offsets are compared. Offsets of
   * different histories are not comparable. Prefers the master's last history. If no candidate
   * shares it, uses the most common history among the candidates.
   */
  private static History history(Master master, List<Replica> candidates) {
    Restart restart = master.restart;
    History last = restart == null ? master.report.history() : restart.before().history();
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
        .thenComparing(replica -> replica.report.following().hasGap())
        .thenComparingLong(replica -> -replica.report.durableOffset())
        .thenComparing(replica -> replica.runId.isEmpty())
        .thenComparing(replica -> replica.runId, String.CASE_INSENSITIVE_ORDER);
  }
}
