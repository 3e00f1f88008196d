package dev.millrace.engine.persistence;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.engine.core.TimeIndex;
import java.util.List;

/**
 * When the stream came: for any time an offset up to which everything had come by then, exact to
 * {@value #GRAIN_MILLIS} ms, or more coarsely where much is kept. Errs on the late side.
 *
 * <p>L7: {@value #ENTRIES_MAX} entries at most; when they are all used, every other one goes.
 *
 * <p>Owned by: one thread.
 */
public final class ArrivalTimes {
  static final int ENTRIES_MAX = 1 << 14;
  static final int GRAIN_MILLIS = 10;

  private final TimeIndex marks = new TimeIndex(ENTRIES_MAX);
  private long grain = GRAIN_MILLIS;
  private long grainBegan = Long.MIN_VALUE;

  /** What a log knows of the time before a start; what came later counts as come now. */
  public static ArrivalTimes of(List<OffsetTime> known, long end, long now) {
    ArrivalTimes times = new ArrivalTimes();
    for (OffsetTime one : known) {
      times.note(one.offset(), Math.min(one.millis(), now));
    }
    times.note(end, now);
    return times;
  }

  /**
   * Everything before {@code offset} has come by {@code now}. Neither ever decreases, or not much.
   */
  public void note(long offset, long now) {
    int last = marks.size() - 1;
    long millis = last < 0 ? now : Math.max(marks.time(last), now);
    if (last >= 0 && now - grainBegan < grain) {
      marks.set(last, offset, millis);
      return;
    }
    if (marks.isFull()) {
      thin();
    }
    grainBegan = now;
    marks.append(offset, millis);
  }

  private void thin() {
    for (int i = 1; i < marks.size(); i += 2) {
      marks.set(i / 2, marks.offset(i), marks.time(i));
    }
    marks.truncate(marks.size() / 2);
    grain *= 2;
  }

  /** Up to where everything had come by {@code time}; -1 when nothing is known of that time. */
  public long offsetAt(long time) {
    int next = marks.countUpToTime(time);
    return next == 0 ? -1 : marks.offset(next - 1);
  }

  /** By when everything before {@code offset} had come; -1 when that is not known. */
  public long timeOf(long offset) {
    int next = marks.countUpToOffset(offset - 1);
    return next == marks.size() ? -1 : marks.time(next);
  }

  /** Forgets what is before {@code offset}, which nobody asks for any more. */
  public void forgetBefore(long offset) {
    marks.dropBefore(offset);
  }
}
