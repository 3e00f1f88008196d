package dev.millrace.aof.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A summary of consecutive {@link TimeMark}s, so that most lookups need not read the marks.
 *
 * @param dense whether the time of every write in the span is known to about a second
 */
public record TimeSpan(TimeMark first, TimeMark last, boolean dense) {
  /**
   * The largest gap between two timestamps for which the time of the writes in between counts as
   * known (to about a second).
   */
  public static final long KNOWN_MILLIS = 1250;

  /** Summarizes a sorted list of {@link TimeMark}s. Returns null if the list is empty. */
  public static @Nullable TimeSpan of(List<TimeMark> marks) {
    boolean dense = true;
    for (int i = 1; i < marks.size(); i++) {
      dense &= areClose(marks.get(i - 1), marks.get(i));
    }
    return marks.isEmpty() ? null : new TimeSpan(marks.getFirst(), marks.getLast(), dense);
  }

  /**
   * Whether the time of every write between two consecutive {@link TimeMark}s is known to about a
   * second.
   */
  public static boolean areClose(TimeMark before, TimeMark next) {
    return before.offset() == next.offset() || next.millis() - before.millis() <= KNOWN_MILLIS;
  }
}
