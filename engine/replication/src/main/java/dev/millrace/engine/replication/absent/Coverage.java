package dev.millrace.engine.replication.absent;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.admin.info.InfoWriter;
import java.util.List;

/**
 * Whether this server, once promoted, could serve every replica that its master can. Has no side
 * effects.
 *
 * @param fetchFrom the oldest offset that a replica needs and the AOF lacks; {@link #NOTHING} if
 *     there is none
 * @param fetchBytes the length of the stream from there to the start of the AOF
 * @param obstacle why no fetch would serve some replica, with the remedy; empty if there is none
 */
public record Coverage(Verdict verdict, long fetchFrom, long fetchBytes, String obstacle) {
  public static final long NOTHING = Long.MAX_VALUE;

  public static final Coverage COMPLETE = new Coverage(Verdict.COMPLETE, NOTHING, 0, "");
  public static final Coverage UNKNOWN = new Coverage(Verdict.UNKNOWN, NOTHING, 0, "");

  /** The value of {@code log_covers_replicas}. */
  public enum Verdict {
    COMPLETE(1),
    INCOMPLETE(0),
    /** The master has not sent its list of replicas. */
    UNKNOWN(-1);

    private final int number;

    Verdict(int number) {
      this.number = number;
    }
  }

  /** The value of {@code log_fetch_state}: why {@link #fetchBytes} is or is not shrinking. */
  public enum FetchState {
    /** There is nothing to fetch. */
    NONE,
    FETCHING,
    /** The replica is not current, or its AOF cannot be written. */
    WAITING,
    /** This server's retention would delete the next segment, or the master lacks it. */
    LIMITED,
    FAILING,
    /** The replica cannot be promoted, or would not keep its history if it were. */
    OFF
  }

  /**
   * Compares what replicas need with what this server has.
   *
   * @param keepsHistory false if a promotion would begin an unrelated history
   */
  static Coverage of(List<KnownReplica> replicas, ResyncSources own, boolean keepsHistory) {
    OffsetRange held = own.log() == null ? own.backlog() : own.log();
    long first = held == null ? own.end() : held.start();
    Verdict verdict = Verdict.COMPLETE;
    long from = NOTHING;
    String obstacle = "";
    for (KnownReplica known : replicas) {
      AbsentReplica replica = known.position();
      boolean needsHistory = known.status().needsHistory();
      // One that counts as current may have stalled just before this server's full sync.
      boolean mayBeStalled =
          known.status() == KnownReplica.Status.CURRENT
              && own.log() != null
              && replica.offset() < own.logBeganAt();
      if (mayBeStalled || (needsHistory && !(keepsHistory && serves(own, replica)))) {
        verdict = Verdict.INCOMPLETE;
      }
      if (needsHistory) {
        String against = obstacle(own, replica);
        if (against.isEmpty() && replica.offset() < first) {
          from = Math.min(from, replica.offset());
        } else if (!against.isEmpty() && !serves(own, replica)) {
          obstacle = against;
        }
      }
    }
    return new Coverage(verdict, from, from == NOTHING ? 0 : first - from, obstacle);
  }

  private static String obstacle(ResyncSources own, AbsentReplica replica) {
    if (!own.history().covers(replica.id(), Math.min(replica.offset(), own.end()))) {
      return "this server does not know the replication ID of a replica; give masteruser +info +millrace|history, and reconnect with CLIENT KILL TYPE master";
    }
    return own.end() - replica.offset() > ResyncPolicy.allowedGap(own)
        ? "a replica has missed more than this server would send; raise " + ResyncPolicy.GAP_SETTING
        : "";
  }

  /** Whether the replica would get a partial resync, once this server has reached its offset. */
  public static boolean serves(ResyncSources own, AbsentReplica replica) {
    long offset = Math.min(replica.offset(), own.end());
    return ResyncPolicy.decide(new ResyncRequest("", replica.id(), offset, true, own)).outcome()
        != ResyncDecision.Outcome.FULL;
  }

  public void write(InfoWriter out, FetchState state) {
    out.field("log_covers_replicas", verdict.number);
    out.field("log_fetch_bytes", fetchBytes);
    out.field("log_fetch_state", InfoText.label(state));
  }
}
