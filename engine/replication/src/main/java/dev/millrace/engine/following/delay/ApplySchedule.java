package dev.millrace.engine.following.delay;

import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.persistence.stream.ArrivalTimes;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * Decides how much of the replication stream a delayed replica should apply. Normally that is
 * everything received at least {@code repl-apply-delay} ago. Catch-up mode ignores the delay. The
 * {@link ApplyLimit} is never exceeded.
 *
 * <p>Owned by: executor thread.
 */
final class ApplySchedule {
  private static final long NONE = Long.MAX_VALUE;

  private final ReplicationSettings settings;
  private final ArrivalTimes arrivals;
  private final LongUnaryOperator fromWall;
  private long untilUnixMillis = NONE;

  /** The time limit on the monotonic clock. It is converted once, so that no jump moves it. */
  private long untilMillis = NONE;

  private boolean catchingUp;

  /**
   * Creates a schedule from {@code repl-apply-delay} and {@code repl-apply-until}.
   *
   * @param arrivals arrival times of the unapplied part of the replication stream
   */
  ApplySchedule(ReplicationSettings settings, ArrivalTimes arrivals, LongUnaryOperator fromWall) {
    this.settings = settings;
    this.arrivals = arrivals;
    this.fromWall = fromWall;
  }

  static long delayMillis(ReplicationSettings settings) {
    return TimeUnit.SECONDS.toMillis(settings.replApplyDelay.value());
  }

  /** Records that the stream has been received up to {@code end}. */
  void arrived(long end, long nowMillis) {
    arrivals.add(end, nowMillis);
  }

  /**
   * Called when the replication stream is applied up to {@code offset}. Discards the earlier
   * arrival times.
   */
  void applied(long offset) {
    arrivals.dropBefore(offset);
  }

  /**
   * Returns the offset up to which commands should be applied now.
   *
   * @param end the offset received so far
   */
  long dueOffset(long end, long nowMillis) {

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

  /** Whether applying has stopped because the {@link ApplyLimit} has been reached. */
  boolean isAtLimit(long given, long end, long nowMillis) {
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
   * Sets the time limit: commands received after {@code unixMillis} are not applied.
   *
   * @param applied the dataset's current offset
   * @return false if a later command has already been applied
   */
  boolean untilTime(long unixMillis, long applied, long nowMillis) {
    long millis = fromWall.applyAsLong(unixMillis);
    if (millis < nowMillis && arrivals.offsetAt(millis) < applied) {
      return false;
    }
    untilUnixMillis = unixMillis;
    untilMillis = millis;
    return true;
  }

  ApplyLimit limit() {
    return new ApplyLimit(until(), untilUnixMillis);
  }

  /**
   * Restores the limit saved before a restart. If {@code repl-apply-until} is lower than the saved
   * offset, the lower value wins.
   */
  void restore(ApplyLimit saved) {
    if (saved.offset() < until()) {
      until(saved.offset());
    }
    untilUnixMillis = saved.millis();
    untilMillis = fromWall.applyAsLong(saved.millis());
  }

  /**
   * Enters catch-up mode, which ignores the delay until {@link #resume}. The {@link ApplyLimit}
   * still applies.
   */
  void catchUp() {
    catchingUp = true;
  }

  /** Clears the limits and leaves catch-up mode. */
  void resume() {
    catchingUp = false;
    untilUnixMillis = NONE;
    untilMillis = NONE;
    settings.replApplyUntil.value(-1);
  }
}
