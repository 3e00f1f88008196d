package dev.millrace.engine.replication.absent;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.backlog.OffsetRange;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Predicts whether a disconnected replica could still get a partial resync, and for how much
 * longer. Has no side effects.
 *
 * @param rule the rule that would decide the replica's PSYNC
 * @param missedBytes the stream bytes that the replica has not acknowledged
 * @param remainingBytes a lower bound on how many more bytes the replica can miss
 * @param remainingSeconds the time left at the current write rate, or {@link #UNLIMITED}
 * @param remainingShare the unused fraction of the size or time limit, from 0 to 1
 * @param setting the directive that would allow a longer absence; empty if none would
 */
public record Outlook(
    ResyncDecision.Rule rule,
    long missedBytes,
    long remainingBytes,
    long remainingSeconds,
    double remainingShare,
    String setting) {

  /** The value of {@code remainingSeconds} when there are no writes and no time limit applies. */
  public static final long UNLIMITED = -1;

  public static final double AT_RISK_SHARE = 0.5;

  // A replica goes from AT_RISK back to RESUMABLE when this fraction of the AOF retention limit is
  // unused. The value is well above AT_RISK_SHARE, so that changes in free disk space do not make
  // the state flap.
  private static final double SAFE_AGAIN_SHARE = 0.75;

  /**
   * Whether a disconnected replica can resume. Never rename a constant: {@link ReplicasFile} stores
   * the names.
   */
  public enum State {
    /** The replica would get a partial resync. */
    RESUMABLE,
    /**
     * The replica would get a partial resync, but has used more than half of the retention limit.
     */
    AT_RISK,
    /** The replica would get a full sync. */
    LOST
  }

  /**
   * Predicts how much longer a disconnected replica can still get a partial resync.
   *
   * @param onDisk the bytes and time left until the replica's offset is deleted from the AOF; null
   *     if the AOF is not on disk
   * @param grace the bytes and time left in the replica's {@link Grace} period; null if it has none
   * @param backlogBytes {@code repl-backlog-size}
   * @param bytesPerSecond how fast the stream grows
   */
  public static Outlook of(
      AbsentReplica replica,
      ResyncSources sources,
      Function<ResyncRequest, ResyncDecision> policy,
      @Nullable Headroom onDisk,
      @Nullable Headroom grace,
      long backlogBytes,
      double bytesPerSecond) {
    long offset = replica.offset();
    long missed = Math.max(0, sources.end() - offset);
    ResyncDecision decision =
        policy.apply(new ResyncRequest("", replica.id(), offset, true, sources));
    if (decision.outcome() == ResyncDecision.Outcome.FULL) {
      return new Outlook(decision.rule(), missed, 0, 0, 0, decision.setting());
    }
    OffsetRange backlog = sources.backlog();
    long memoryBytes = backlog != null && backlog.serves(offset) ? backlogBytes : 0;
    Headroom memory = Headroom.within(memoryBytes, missed, ResyncPolicy.BACKLOG_SETTING);
    OffsetRange log = sources.log();
    Headroom gap =
        Headroom.within(ResyncPolicy.allowedGap(sources), missed, ResyncPolicy.GAP_SETTING);
    // The replica's offset may be past the end of the AOF. Treat it as on disk anyway, because the
    // AOF will soon be written up to that offset.
    boolean isOnDisk = onDisk != null && log != null && offset >= log.start();
    Headroom disk = onDisk != null && isOnDisk ? onDisk.limitedBy(gap) : memory;
    String timeSetting = ResyncPolicy.RETENTION_TIME_SETTING;
    if (isOnDisk && grace != null && prefersGrace(grace.limitedBy(gap), disk, bytesPerSecond)) {
      disk = grace.limitedBy(gap);
      timeSetting = Grace.SETTING;
    }
    // A partial resync stays possible as long as either the backlog or the AOF holds the replica's
    // offset. So take the longer of the two times.
    double seconds = Math.max(seconds(memory, bytesPerSecond), seconds(disk, bytesPerSecond));
    return new Outlook(
        decision.rule(),
        missed,
        Math.max(memory.bytes(), disk.bytes()),
        Double.isInfinite(seconds) ? UNLIMITED : (long) seconds,
        Math.max(memory.bytesShare(), Math.min(disk.bytesShare(), disk.millisShare())),
        disk.millisShare() < disk.bytesShare() ? timeSetting : disk.setting());
  }

  /**
   * Whether a disconnected replica's remaining time should be computed from its grace period. This
   * requires two things: the replica has used more than half of the AOF's normal size or time
   * limit, and the grace period lasts longer than normal retention.
   */
  private static boolean prefersGrace(Headroom grace, Headroom ordinary, double bytesPerSecond) {
    return Math.min(ordinary.bytesShare(), ordinary.millisShare()) < AT_RISK_SHARE
        && seconds(grace, bytesPerSecond) > seconds(ordinary, bytesPerSecond);
  }

  private static double seconds(Headroom headroom, double bytesPerSecond) {
    double byBytes = headroom.bytes() == 0 ? 0 : headroom.bytes() / bytesPerSecond;
    return headroom.windowMillis() == Long.MAX_VALUE
        ? byBytes
        : Math.min(byBytes, headroom.millis() / 1000.0);
  }

  public State state() {
    if (rule != ResyncDecision.Rule.IN_BACKLOG && rule != ResyncDecision.Rule.IN_LOG) {
      return State.LOST;
    }
    return remainingShare < AT_RISK_SHARE ? State.AT_RISK : State.RESUMABLE;
  }

  /**
   * Returns the state to log next, given the last logged state. To avoid flapping, a replica does
   * not become RESUMABLE again until {@code remainingShare} reaches {@link #SAFE_AGAIN_SHARE}.
   */
  public State stateAfter(State reported) {
    State now = state();
    boolean isBarelySafe = now == State.RESUMABLE && remainingShare < SAFE_AGAIN_SHARE;
    return isBarelySafe && reported != State.RESUMABLE ? State.AT_RISK : now;
  }
}
