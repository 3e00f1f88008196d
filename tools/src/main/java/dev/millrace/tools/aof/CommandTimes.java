package dev.millrace.tools.aof;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSpan;
import java.io.IOException;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Dates the commands of a {@link Branch} by their end offsets, which must not decrease from call to
 * call.
 *
 * <p>Owned by: one thread.
 */
public final class CommandTimes {
  private final Iterator<TimeMark> marks;
  private @Nullable TimeMark before;
  private @Nullable TimeMark after;

  /** The last mark up to {@link #before} that dates its writes. */
  private @Nullable TimeMark timely;

  /** Prepares for the commands from an offset on. */
  public CommandTimes(Branch branch, long from) throws IOException {
    after = branch.times().lastUpTo(from);
    marks = branch.times().from(from);
  }

  /** Formats a command's time. If only an upper bound is known, prefixes it with "by". */
  public String describe(long end) {
    TimeMark mark = markOf(end);
    return mark == null ? "-" : (isWithinASecond(mark) ? "" : "by ") + Moment.of(mark.millis());
  }

  /** Whether a command is known to be from the second of this time, or from a later one. */
  public boolean isFrom(long end, long millis) {
    TimeMark mark = markOf(end);
    TimeMark known = mark == null ? after : isWithinASecond(mark) ? mark : before;
    if (known != null && BranchTimes.isLate(known)) {
      known = timely;
    }
    return known != null && known.millis() >= millis;
  }

  private @Nullable TimeMark markOf(long end) {
    while ((after == null || after.offset() < end) && marks.hasNext()) {
      before = after;
      timely = before == null || BranchTimes.isLate(before) ? timely : before;
      after = marks.next();
    }
    return after == null || after.offset() < end ? null : after;
  }

  private boolean isWithinASecond(TimeMark mark) {
    return before != null && mark.millis() - before.millis() <= TimeSpan.GAP_MILLIS_MAX;
  }
}
