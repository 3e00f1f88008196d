package dev.millrace.aof.resync;

import dev.millrace.aof.resync.ResyncDecision.Outcome;
import dev.millrace.aof.resync.ResyncDecision.Rule;
import dev.millrace.aof.retention.RetentionLimit;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationId;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica resyncs from the backlog, from the AOF, or by a full sync. A pure
 * function that may run on any thread, including the executor.
 *
 * <p>The rules, in order: a missing or unknown replication ID needs a full sync (law L5); an offset
 * in the backlog is served from memory; an offset in the AOF is served from disk unless that costs
 * more than a snapshot; any older offset needs a full sync.
 */
public final class ResyncPolicy {
  /** The setting that sizes the backlog in memory. */
  public static final String BACKLOG_SETTING = RetentionLimit.MEMORY.setting();

  /** The setting that keeps older segments on disk. */
  public static final String RETENTION_SETTING = RetentionLimit.SIZE.setting();

  /** The setting that deletes older segments by their age. */
  public static final String RETENTION_TIME_SETTING = RetentionLimit.TIME.setting();

  /** The setting that limits how many missed bytes a partial resync may send from disk. */
  public static final String GAP_SETTING = "repl-log-max-gap-percent";

  /** The setting that enables the AOF. */
  public static final String LOG_SETTING = "appendonly";

  private ResyncPolicy() {}

  public static ResyncDecision decide(ResyncRequest asked) {
    ReplicationId id = asked.askedId();
    long start = asked.askedStart();
    if (id == null) {
      return full(asked, Rule.FIRST_SYNC, "it has no replication ID yet", "");
    }
    long validUpTo = asked.sources().history().validUpTo(id);
    if (validUpTo < 0) {
      return full(asked, Rule.UNKNOWN_HISTORY, "its replication ID is unknown", "");
    }
    if (start > validUpTo) {
      return full(asked, Rule.DIVERGED, "the histories diverged at offset " + validUpTo, "");
    }
    if (start < 0 || start > asked.sources().end()) {
      return full(
          asked,
          Rule.AHEAD,
          "it is ahead of the stream, which ends at " + asked.sources().end(),
          "");
    }
    if (!asked.betweenCommands()) {
      return full(asked, Rule.WITHIN_COMMAND, "no command begins at its offset", "");
    }
    return decideByOffset(asked, start);
  }

  private static ResyncDecision decideByOffset(ResyncRequest asked, long start) {
    OffsetRange backlog = asked.sources().backlog();
    OffsetRange log = asked.sources().log();
    long gapBytes = asked.sources().end() - start;
    if (backlog != null && backlog.serves(start)) {
      return new Answer(asked)
          .as(Outcome.FROM_BACKLOG, Rule.IN_BACKLOG, "its offset is in the backlog", "");
    }
    if (log == null) {
      // Tell the operator that appendonly would have avoided this full sync. A larger backlog would
      // have helped too, but unlike the AOF, it does not survive a restart.
      return full(
          asked, Rule.BEFORE_BACKLOG, "its offset is no longer in the backlog", LOG_SETTING);
    }
    if (!log.serves(start)) {
      RetentionLimit limit = asked.sources().logLimit();
      return full(asked, Rule.BEFORE_LOG, limit.explanation(), limit.setting());
    }
    long allowedBytes = allowedGap(asked.sources());
    if (gapBytes > allowedBytes) {
      String cost = gapBytes + " missed bytes exceed the allowed " + allowedBytes;
      return full(asked, Rule.GAP_TOO_COSTLY, cost, GAP_SETTING);
    }
    return new Answer(asked)
        .as(Outcome.FROM_LOG, Rule.IN_LOG, "its offset is in the AOF", BACKLOG_SETTING);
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
      ResyncRequest asked, Rule rule, String because, String setting) {
    return new Answer(asked).as(Outcome.FULL, rule, because, setting);
  }

  /** Builds the decision and its explanation. */
  private record Answer(ResyncRequest asked) {
    ResyncDecision as(Outcome outcome, Rule rule, String because, String setting) {
      ReplicationId id = asked.askedId();
      String askedId = id == null ? "?" : id.toString();
      long start = id == null ? -1 : asked.askedStart();
      StringBuilder line = new StringBuilder(200);
      line.append(asked.replica()).append(" asked for ").append(askedId).append(" at ");
      line.append(start).append("; held: backlog ").append(describe(asked.sources().backlog()));
      line.append(", AOF ").append(describe(asked.sources().log())).append("; ");
      line.append(
          switch (outcome) {
            case FROM_BACKLOG -> "partial resync from the backlog";
            case FROM_LOG -> "partial resync from the AOF";
            case FULL -> "full sync";
          });
      line.append(", because ").append(because).append(" (").append(rule).append(')');
      if (!setting.isEmpty()) {
        line.append("; ").append(setting).append(" would change that");
      }
      return new ResyncDecision(
          asked.replica(),
          outcome,
          rule,
          askedId,
          start,
          line.toString(),
          setting,
          asked.sources().backlog(),
          asked.sources().log());
    }

    private static String describe(@Nullable OffsetRange range) {
      return range == null ? "none" : "[" + range.start() + ", " + range.end() + ")";
    }
  }
}
