package dev.millrace.aof.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first and last of a series of {@link TimeMark}s. This summary is enough for most lookups,
 * which then need not read the whole series.
 *
 * @param dense whether the marks are close enough together to give the time of every write to about
 *     a second
 */
public record TimeSpan(TimeMark first, TimeMark last, boolean dense) {
  /**
   * If two consecutive timestamps are at most this far apart, the time of each write between them
   * counts as known to about a second.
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
