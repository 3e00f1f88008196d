package dev.millrace.aof.resync;

import dev.millrace.backlog.OffsetRange;
import org.jspecify.annotations.Nullable;

/**
 * The decision on a replica's PSYNC, with its reason.
 *
 * @param replica the replica's display name
 * @param outcome the kind of resync
 * @param rule the deciding rule
 * @param requestedId the requested replication ID, or {@code ?} for none
 * @param requestedStart the replica's offset, or -1 for none
 * @param explanation one line with the request, the available ranges, the rule and the setting
 * @param setting the directive that would have changed the outcome; empty if there is none
 * @param memory the backlog's range; null if absent or unknown
 * @param log the AOF's range; null if absent or unknown
 */
public record ResyncDecision(
    String replica,
    Outcome outcome,
    Rule rule,
    String requestedId,
    long requestedStart,
    String explanation,
    String setting,
    @Nullable OffsetRange memory,
    @Nullable OffsetRange log) {
  /** The kind of resync. */
  public enum Outcome {
    /**
     * Partial resync ({@code +CONTINUE}): the missing bytes are sent from the in-memory backlog.
     */
    FROM_BACKLOG,
    /**
     * Partial resync ({@code +CONTINUE}): the missing bytes are sent from the AOF, then from the
     * backlog.
     */
    FROM_LOG,
    /** Full sync ({@code +FULLRESYNC}). */
    FULL
  }

  /** The reason for the outcome. The ledger stores these names, so never rename them. */
  public enum Rule {
    /** The offset is in memory. */
    IN_BACKLOG,
    /** The offset is on disk, and sending from there costs less than a snapshot. */
    IN_LOG,
    /** As {@link #IN_LOG}, but the replica gets the newest base first, and then what it missed. */
    BASE_FIRST,
    /** The same with a base that is yet to be written. */
    NEW_BASE_FIRST,
    /** The replica has no replication ID yet. */
    FIRST_SYNC,
    /** This server does not know the replica's replication ID. */
    UNKNOWN_HISTORY,
    /**
     * The replica has writes that this server lacks: this server switched to a new replication ID,
     * but the replica continued past that offset under the old ID.
     */
    DIVERGED,
    /** The replica is ahead of this server's stream. */
    AHEAD,
    /**
     * The replication ID matches, but the replica's offset falls in the middle of a command in this
     * server's stream. The two streams must therefore differ.
     */
    WITHIN_COMMAND,
    /** The offset is no longer in memory, and there is no AOF. */
    BEFORE_BACKLOG,
    /** The offset is neither in memory nor on disk: it was deleted, or precedes this AOF. */
    BEFORE_LOG,
    /** Sending the missed bytes would cost more than a full sync. */
    GAP_TOO_COSTLY,
    /** A failover could promote this stock replica while it replays old writes. */
    STALE_STOCK_REPLICA,
    /** The replica resumes an interrupted full sync and receives the rest of the base. */
    BASE_RESUMED
  }

  /** Whether the replica loads a base, and fetches the stream before that afterwards. */
  public boolean isBaseFirst() {
    return rule == Rule.BASE_FIRST || rule == Rule.NEW_BASE_FIRST;
  }

  /** Returns this decision with another display name. */
  public ResyncDecision named(String name) {
    return new ResyncDecision(
        name, outcome, rule, requestedId, requestedStart, explanation, setting, memory, log);
  }

  /** The link's remote address, which begins the explanation. A replica may have two links. */
  public String link() {
    return explanation.split(" ", 2)[0];
  }

  @Override
  public String toString() {
    return explanation;
  }
}
