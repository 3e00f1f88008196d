package dev.millrace.engine.persistence.stream;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.format.TimeSearch;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.engine.core.TimeIndex;
import java.util.ArrayList;
import java.util.List;

/**
 * Records when each part of the replication stream arrived. The resolution is {@value
 * #RESOLUTION_MILLIS} ms, or coarser for long histories. Arrival times are rounded up.
 *
 * <p>Holds at most {@value #ENTRIES_MAX} entries (law L7); when full, every other entry is dropped.
 *
 * <p>Owned by: one thread.
 */
public final class ArrivalTimes {
  static final int ENTRIES_MAX = 1 << 14;
  static final int RESOLUTION_MILLIS = 10;

  private final TimeIndex marks = new TimeIndex(ENTRIES_MAX);
  private long resolutionMillis = RESOLUTION_MILLIS;
  private long intervalStartMillis = Long.MIN_VALUE;

  /**
   * Creates an instance from the arrival times stored in the AOF's metadata. Any data after the
   * last stored time is treated as if it had just arrived.
   */
  public static ArrivalTimes of(List<OffsetTime> known, long end, long now) {
    ArrivalTimes times = new ArrivalTimes();
    long latest = Long.MIN_VALUE;
    for (OffsetTime one : withoutJumpsAhead(known)) {
      // A time in the future is from a wrong clock. The next one dates those bytes too.
      if (one.millis() <= now) {
        latest = Math.max(latest, one.millis());
        times.add(one.offset(), latest);
      }
    }
    times.add(end, now);
    return times;
  }

  /** Drops the times between a jump ahead and a step back of about the same length. */
  private static List<OffsetTime> withoutJumpsAhead(List<OffsetTime> known) {
    List<OffsetTime> kept = new ArrayList<>();
    for (OffsetTime one : known) {
      long step = kept.isEmpty() ? 0 : kept.getLast().millis() - one.millis();
      if (step > TimeSpan.CORRECTION_MILLIS_MAX) {
        int first = kept.size() - 1;
        while (first > 0 && kept.get(first - 1).millis() > one.millis()) {
          first--;
        }
        if (first > 0
            && TimeSearch.isUndoneBy(
                kept.get(first).millis() - kept.get(first - 1).millis(), step)) {
          kept.subList(first, kept.size()).clear();
        }
      }
      kept.add(one);
    }
    return kept;
  }

  /**
   * Records that all data before {@code offset} had arrived by {@code now}. {@link #offsetAt}
   * requires times that never decrease.
   */
  public void add(long offset, long now) {
    int last = marks.size() - 1;
    if (last >= 0 && now >= marks.time(last) && now - intervalStartMillis < resolutionMillis) {
      marks.set(last, offset, now);
      return;
    }
    if (marks.isFull()) {
      downsample();
    }
    intervalStartMillis = now;
    marks.append(offset, now);
  }

  private void downsample() {
    for (int i = 1; i < marks.size(); i += 2) {
      marks.set(i / 2, marks.offset(i), marks.time(i));
    }
    marks.truncate(marks.size() / 2);
    resolutionMillis *= 2;
  }

  /** The offset received by {@code time}; -1 if unknown. */
  public long offsetAt(long time) {
    int next = marks.countUpToTime(time);
    return next == 0 ? -1 : marks.offset(next - 1);
  }

  /** The time by which all data before {@code offset} had arrived; -1 if unknown. */
  public long timeOf(long offset) {
    int next = marks.countUpToOffset(offset - 1);
    return next == marks.size() ? -1 : marks.time(next);
  }

  /** Drops the entries before {@code offset}, which are no longer needed. */
  public void dropBefore(long offset) {
    marks.dropBefore(offset);
  }
}
