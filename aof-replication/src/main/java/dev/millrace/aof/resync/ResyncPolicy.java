package dev.millrace.aof.resync;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncDecision.Outcome;
import dev.millrace.aof.resync.ResyncDecision.Rule;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationId;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica resyncs from the backlog, from the AOF, or by a full sync. A pure
 * function that may run on any thread, including the executor.
 *
 * <p>The rules, in order: a missing or unknown replication ID needs a full sync (law L5); an offset
 * in the backlog is served from memory; an offset in the AOF is served from disk unless that costs
 * more than a snapshot; any older offset needs a full sync. A replica that offers {@link
 * BaseFirstTerms} gets a base first if that halves what it needs to become current.
 */
public final class ResyncPolicy {
  /** The setting that sizes the backlog in memory. */
  public static final String BACKLOG_SETTING = RetentionLimit.MEMORY.setting();

  /** The setting that deletes older segments by their age. */
  public static final String RETENTION_TIME_SETTING = RetentionLimit.TIME.setting();

  /** The setting that limits how many missed bytes a partial resync may send from disk. */
  public static final String GAP_SETTING = "repl-log-max-gap-percent";

  /** The setting that says whether a failover may promote a stock replica. */
  public static final String PROMOTABLE_SETTING = "repl-stock-replicas-promotable";

  /** The setting that enables the AOF. */
  public static final String LOG_SETTING = "appendonly";

  private ResyncPolicy() {}

  public static ResyncDecision decide(ResyncRequest request) {
    ReplicationId id = request.requestedId();
    long start = request.requestedStart();
    if (id == null) {
      return full(request, Rule.FIRST_SYNC, "it has no replication ID yet", "");
    }
    long validUpTo = request.sources().history().validUpTo(id);
    if (validUpTo < 0) {
      return full(request, Rule.UNKNOWN_HISTORY, "its replication ID is unknown", "");
    }
    if (start > validUpTo) {
      return full(request, Rule.DIVERGED, "the histories diverged at offset " + validUpTo, "");
    }
    if (start < 0 || start > request.sources().end()) {
      return full(
          request,
          Rule.AHEAD,
          "it is ahead of the stream, which ends at " + request.sources().end(),
          "");
    }
    if (!request.betweenCommands()) {
      return full(request, Rule.WITHIN_COMMAND, "no command begins at its offset", "");
    }
    return decideByOffset(request, start);
  }

  /**
   * Like {@link #decide}, for a stock replica that a failover could promote during its catch-up.
   *
   * @param missedMillis the maximum age of the first byte that it has missed; -1 if unknown
   * @param limitMillis the age from which a replica is stale
   */
  public static ResyncDecision decideForPromotableStock(
      ResyncRequest request, long missedMillis, long limitMillis) {
    ResyncDecision decision = decide(request);
    if (decision.outcome() != Outcome.FROM_LOG
        || (missedMillis >= 0 && missedMillis <= limitMillis)) {
      return decision;
    }
    String reason =
        "it is a stock replica that a failover could promote while it replays writes "
            + (missedMillis < 0 ? "of unknown age" : "older than replica-max-staleness");
    return full(request, Rule.STALE_STOCK_REPLICA, reason, PROMOTABLE_SETTING);
  }

  /** Like {@link #decide}, for a replica that may take a base first. */
  public static ResyncDecision decideBaseFirst(
      ResyncRequest request, BaseFirstTerms terms, BaseSources bases) {
    ResyncDecision plain = decide(request);
    long start = request.requestedStart();
    long end = request.sources().end();
    long missed = end - start;
    OffsetRange log = request.sources().log();
    if (plain.outcome() == Outcome.FULL
        || log == null
        || !log.serves(start)
        || missed > terms.gapBytesMax()) {
      return plain;
    }
    boolean hasNewest = bases.newestOffset() > start && bases.newestBytes() <= terms.baseBytesMax();
    long newestCost = hasNewest ? bases.newestBytes() + end - bases.newestOffset() : missed;
    if (bases.nextBytes() != BaseSources.NONE
        && bases.nextBytes() <= terms.baseBytesMax()
        // A new base must be written as well as sent, as ResumePolicy counts it.
        && newestCost > 2 * Math.max(bases.savingMin(), bases.nextBytes())
        && pays(bases.nextBytes(), missed, bases)) {
      return baseFirst(
          request, Rule.NEW_BASE_FIRST, "a new base takes about " + bases.nextBytes(), missed);
    }
    if (hasNewest && (terms.isForced() || pays(newestCost, missed, bases))) {
      String asked = pays(newestCost, missed, bases) ? "" : "it has repl-skip-replay always, and ";
      String cost =
          "the base at " + bases.newestOffset() + " and the stream after it take " + newestCost;
      return baseFirst(request, Rule.BASE_FIRST, asked + cost, missed);
    }
    return plain;
  }

  private static boolean pays(long costBytes, long missedBytes, BaseSources bases) {
    return costBytes <= missedBytes / 2 && missedBytes - costBytes >= bases.savingMin();
  }

  private static ResyncDecision baseFirst(
      ResyncRequest request, Rule rule, String cost, long missedBytes) {
    String reason = cost + " bytes, and it has missed " + missedBytes;
    return new DecisionBuilder(request).build(Outcome.FROM_LOG, rule, reason, "");
  }

  private static ResyncDecision decideByOffset(ResyncRequest request, long start) {
    OffsetRange backlog = request.sources().backlog();
    OffsetRange log = request.sources().log();
    long gapBytes = request.sources().end() - start;
    if (backlog != null && backlog.serves(start)) {
      return new DecisionBuilder(request)
          .build(Outcome.FROM_BACKLOG, Rule.IN_BACKLOG, "its offset is in the backlog", "");
    }
    if (log == null) {
      // Advise the operator to enable appendonly, which would have avoided this full sync. That is
      // better advice than a larger backlog, because the backlog is lost on restart.
      return full(
          request, Rule.BEFORE_BACKLOG, "its offset is no longer in the backlog", LOG_SETTING);
    }
    if (!log.serves(start)) {
      return beforeLog(request, start);
    }
    long allowedBytes = allowedGap(request.sources());
    if (gapBytes > allowedBytes) {
      String cost = gapBytes + " missed bytes exceed the allowed " + allowedBytes;
      return full(request, Rule.GAP_TOO_COSTLY, cost, GAP_SETTING);
    }
    return new DecisionBuilder(request)
        .build(Outcome.FROM_LOG, Rule.IN_LOG, "its offset is in the AOF", BACKLOG_SETTING);
  }

  private static ResyncDecision beforeLog(ResyncRequest request, long start) {
    long beganAt = request.sources().logBeganAt();
    if (start < beganAt) {
      String cause =
          "the AOF never held its offset: this server began its AOF at "
              + beganAt
              + ", for example with its own full sync";
      return full(request, Rule.BEFORE_LOG, cause, "");
    }
    RetentionLimit limit = request.sources().logLimit();
    return full(request, Rule.BEFORE_LOG, limit.explanation(), limit.setting());
  }

  /** The maximum number of missed bytes for a partial resync from the AOF. */
  public static long allowedGap(ResyncSources sources) {
    if (sources.maxGapPercent() <= 0 || sources.snapshotBytes() <= 0) {
      return Long.MAX_VALUE;
    }
    // Divide first to avoid overflow for petabyte datasets.
    long whole = sources.snapshotBytes() / 100;
    long rest = sources.snapshotBytes() % 100;
    return Math.multiplyHigh(whole, sources.maxGapPercent()) != 0
        ? Long.MAX_VALUE
        : whole * sources.maxGapPercent() + rest * sources.maxGapPercent() / 100;
  }

  private static ResyncDecision full(
      ResyncRequest request, Rule rule, String reason, String setting) {
    return new DecisionBuilder(request).build(Outcome.FULL, rule, reason, setting);
  }

  /** Builds the decision and its explanation. */
  private record DecisionBuilder(ResyncRequest request) {
    ResyncDecision build(Outcome outcome, Rule rule, String reason, String setting) {
      ReplicationId id = request.requestedId();
      String requestedId = id == null ? "?" : id.toString();
      long start = id == null ? -1 : request.requestedStart();
      StringBuilder line = new StringBuilder(200);
      line.append(request.replica()).append(" asked for ").append(requestedId).append(" at ");
      line.append(start).append("; held: backlog ").append(describe(request.sources().backlog()));
      line.append(", AOF ").append(describe(request.sources().log())).append("; ");
      line.append(
          switch (outcome) {
            case FROM_BACKLOG -> "partial resync from the backlog";
            case FROM_LOG ->
                rule == Rule.IN_LOG
                    ? "partial resync from the AOF"
                    : "partial resync from the AOF, with the base first";
            case FULL -> "full sync";
          });
      line.append(", because ").append(reason).append(" (").append(rule).append(')');
      if (outcome == Outcome.FULL && !setting.isEmpty()) {
        line.append("; ").append(setting).append(" would change that");
      }
      return new ResyncDecision(
          request.replica(),
          outcome,
          rule,
          requestedId,
          start,
          line.toString(),
          setting,
          request.sources().backlog(),
          request.sources().log());
    }

    private static String describe(@Nullable OffsetRange range) {
      return range == null ? "none" : "[" + range.start() + ", " + range.end() + ")";
    }
  }
}
