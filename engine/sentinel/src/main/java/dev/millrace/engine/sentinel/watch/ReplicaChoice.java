package dev.millrace.engine.sentinel.watch;

import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingInt;
import static java.util.Comparator.comparingLong;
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
 * Selects the replica to promote. Replicas with writes that the master has lost come first, then
 * those that share its replication history, and then those with more of the writes that a replica
 * has lost in a restart. Ties are broken by lowest priority number, highest applied offset, an AOF
 * without a gap, highest fsynced offset, and smallest run ID. A stale replica is selected only at
 * an operator's request.
 */
final class ReplicaChoice {
  private static final int MAX_MISSED_PINGS = 5;
  private static final int MAX_MISSED_REPORTS = 3;

  /** One step of the order, and what it says of the replica that comes first. */
  private record Criterion(String advantage, Comparator<Replica> order) {}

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

  /** The eligible replicas, best first. */
  List<Replica> ranking(Master master, Failover.Cause cause) {
    List<Replica> candidates = candidates(master, unforcedKind(master));
    if (candidates.isEmpty() && cause == Failover.Cause.FORCED && master.isDown) {
      candidates = candidates(master, Kind.FORCED);
    }
    Comparator<Replica> order =
        criteria(master, candidates).stream()
            .map(Criterion::order)
            .reduce((_, _) -> 0, Comparator::thenComparing);
    return candidates.stream().sorted(order).toList();
  }

  /** Why the first replica of a ranking precedes the one at this index, if there is one. */
  String advantage(List<Replica> ranking, int index) {
    if (index >= ranking.size()) {
      return "no other replica can be promoted";
    }
    Replica best = ranking.getFirst();
    return criteria(best.master(), ranking).stream()
        .filter(criterion -> criterion.order().compare(best, ranking.get(index)) != 0)
        .map(Criterion::advantage)
        .findFirst()
        .orElse("it was discovered first");
  }

  /** Whether an automatic failover could choose this replica. */
  boolean isPromotable(Replica replica) {
    return candidates(replica.master(), Kind.AUTOMATIC).contains(replica);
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
    } else if (replica.isPromotedByHand()) {
      return "it is a second master, which was promoted by hand";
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

  private static List<Criterion> criteria(Master master, List<Replica> candidates) {
    Restart restart = master.restart;
    History history = history(master, candidates);
    ToLongFunction<Replica> common = replica -> replica.report.history().commonWith(history);
    long lostUpTo =
        candidates.stream()
            .filter(one -> common.applyAsLong(one) < one.beforeRestart.commonWith(history))
            .mapToLong(one -> one.beforeRestart.commonWith(history))
            .max()
            .orElse(-1);
    return List.of(
        new Criterion(
            "it has writes that the master has lost",
            comparing(one ->
                restart == null
                    || !restart.hasLostData()
                    || !LostData.hasLostWrites(one, restart))),
        new Criterion(
            "it shares the master's replication history",
            comparing(one -> common.applyAsLong(one) < 0)),
        new Criterion(
            "it has more of the writes that a replica has lost in a restart",
            comparingLong(one -> -Math.min(common.applyAsLong(one), lostUpTo))),
        new Criterion(
            "its replica-priority is lower",
            comparingInt(one -> one.report.following().priority())),
        new Criterion("its offset is greater", comparingLong(one -> -common.applyAsLong(one))),
        new Criterion("its AOF has no gap", comparing(one -> one.report.following().hasGap())),
        new Criterion("it has fsynced more", comparingLong(one -> -one.report.durableOffset())),
        new Criterion("its run ID is known", comparing(one -> one.runId.isEmpty())),
        new Criterion(
            "priorities and offsets are equal, and its run ID is smaller",
            comparing(one -> one.runId, String.CASE_INSENSITIVE_ORDER)));
  }
}
