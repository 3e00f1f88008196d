package dev.millrace.engine.recovery;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Dates the commands of one replay. A command gets the time of the first record after it, so it is
 * never dated too early, and no key expires before its time. The records are read on demand.
 * Offsets must not decrease from call to call.
 *
 * <p>Owned by: the thread that replays.
 */
public final class ReplayClock {
  /** A command's time is known if the records before and after it are at most this far apart. */
  static final long ERROR_MILLIS_MAX = 2000;

  private final ReplayTimes times;
  private List<TimeMark> marks = List.of();
  private int next;
  private boolean isPastLast;
  private long undated;

  /** Creates a clock without reading any record. */
  public ReplayClock(ReplayTimes times) {
    this.times = times;
  }

  /** The first record at or after an offset, or null. */
  public @Nullable TimeMark firstFrom(long offset) throws IOException {
    if (!isPastLast && !advanceTo(offset)) {
      marks = times.around(offset);
      next = 0;
      isPastLast = !advanceTo(offset);
    }
    return isPastLast ? null : marks.get(next);
  }

  private boolean advanceTo(long offset) {
    while (next < marks.size() && marks.get(next).offset() < offset) {
      next++;
    }
    return next < marks.size();
  }

  /** The latest time at which the command that ends at {@code end} can have been written. */
  long writtenMillis(long end, long nowMillis) throws IOException {
    TimeMark after = firstFrom(end);
    if (after == null
        || next == 0
        || after.millis() - marks.get(next - 1).millis() > ERROR_MILLIS_MAX) {
      undated++;
    }
    return after == null ? nowMillis : after.millis();
  }

  /** How often a command has asked for its time, and that was not known. */
  long undated() {
    return undated;
  }
}
