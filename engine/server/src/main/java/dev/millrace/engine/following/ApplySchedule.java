package dev.millrace.engine.following;

import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.persistence.ArrivalTimes;
import java.util.concurrent.TimeUnit;

/**
 * Decides how much of the replication stream a delayed replica should apply: everything received at
 * least {@code repl-apply-delay} ago, or everything while catching up, but never beyond the apply
 * limit.
 *
 * <p>Owned by: executor thread.
 */
final class ApplySchedule {
  private static final long NONE = Long.MAX_VALUE;

  private final ReplicationSettings settings;
  private final ArrivalTimes arrivals;
  private long untilMillis = NONE;
  private boolean catchingUp;

  /**
   * Starts with only the configured delay and limit.
   *
   * @param arrivals arrival times of the unapplied part of the stream
   */
  ApplySchedule(ReplicationSettings settings, ArrivalTimes arrivals) {
    this.settings = settings;
    this.arrivals = arrivals;
  }

  static long delayMillis(ReplicationSettings settings) {
    return TimeUnit.SECONDS.toMillis(settings.replApplyDelay.value());
  }

  /** Records that the stream has been received up to {@code end}. */
  void arrived(long end, long nowMillis) {
    arrivals.note(end, nowMillis);
  }

  /** Discards the arrival times before {@code offset}, which has been applied. */
  void applied(long offset) {
    arrivals.forgetBefore(offset);
  }

  /**
   * Returns the offset up to which the stream should be applied now, given that it ends at {@code
   * end}.
   */
  long due(long end, long nowMillis) {
    long time = catchingUp ? nowMillis : nowMillis - delayMillis(settings);
    long byTime =
        time >= nowMillis && untilMillis >= nowMillis
            ? end
            : arrivals.offsetAt(Math.min(time, untilMillis));
    return Math.min(byTime, until());
  }

  /** The offset limit, or Long.MAX_VALUE if none is set. */
  long until() {
    long until = settings.replApplyUntil.value();
    return until < 0 ? NONE : until;
  }

  /** Whether a limit is set and everything up to it has been passed to the applier. */
  boolean isHeld(long given, long end, long nowMillis) {
    if (until() == NONE && untilMillis > nowMillis) {
      return false;
    }
    long last = untilMillis > nowMillis ? NONE : arrivals.offsetAt(untilMillis);
    return given >= Math.min(Math.min(last, until()), end);
  }

  boolean isCatchingUp() {
    return catchingUp;
  }

  /** Sets the offset limit: commands that end after {@code offset} are not applied. */
  void until(long offset) {
    settings.replApplyUntil.value(offset);
  }

  /**
   * Sets the time limit: commands received after {@code millis} are not applied.
   *
   * @param applied the dataset's current offset
   * @return false if a later command has already been applied
   */
  boolean untilTime(long millis, long applied, long nowMillis) {
    if (millis < nowMillis && arrivals.offsetAt(millis) < applied) {
      return false;
    }
    untilMillis = millis;
    return true;
  }

  /** The current apply limit. */
  ApplyLimit limit() {
    return new ApplyLimit(until(), untilMillis);
  }

  /** Restores the limit from before a restart, unless the configured offset is lower. */
  void restore(ApplyLimit saved) {
    if (saved.offset() < until()) {
      until(saved.offset());
    }
    untilMillis = saved.millis();
  }

  /** Ignores the delay, but not the limit, until {@link #resume}. */
  void catchUp() {
    catchingUp = true;
  }

  /** Clears the limits and leaves catch-up mode. */
  void resume() {
    catchingUp = false;
    untilMillis = NONE;
    settings.replApplyUntil.value(-1);
  }
}
