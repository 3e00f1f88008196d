package dev.millrace.engine.following.delay;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.engine.persistence.stream.ArrivalTimes;
import java.util.List;

/**
 * The point at which {@code MILLRACE APPLY UNTIL} stops a delayed replica.
 *
 * @param offset commands that end after this replication offset are not applied
 * @param millis commands received after this Unix time are not applied
 */
public record ApplyLimit(long offset, long millis) {
  public static final ApplyLimit NONE = new ApplyLimit(Long.MAX_VALUE, Long.MAX_VALUE);

  /**
   * Returns this limit for a start. If the clock is now before a time that the AOF has already
   * passed, an offset has to keep the limit in its place.
   *
   * @param applied the dataset's offset
   */
  public ApplyLimit atStart(List<OffsetTime> arrivals, long applied, long wallMillis) {
    if (arrivals.stream().allMatch(one -> one.millis() <= Math.max(millis, wallMillis))) {
      return this;
    }
    long end = arrivals.getLast().offset();
    long reached = ArrivalTimes.of(arrivals, end, Long.MAX_VALUE).offsetAt(millis);
    return reached == end
        ? this
        : new ApplyLimit(Math.min(offset, Math.max(applied, reached)), millis);
  }
}
