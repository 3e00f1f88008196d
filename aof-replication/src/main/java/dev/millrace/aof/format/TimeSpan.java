package dev.millrace.aof.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes a series of {@link TimeMark}s by its first and last mark. Most lookups need only this
 * summary, and so avoid reading the whole series.
 *
 * @param dense whether the marks are close enough together to give the time of every write to about
 *     a second, and the clock was not set back among them
 */
public record TimeSpan(TimeMark first, TimeMark last, boolean dense) {
  /**
   * If consecutive {@link TimeMark}s are at most this far apart, the time of each write between
   * them is known to about a second.
   */
  public static final long GAP_MILLIS_MAX = 1250;

  /** A change of the clock by at most this much is a correction, not a jump. */
  public static final long CORRECTION_MILLIS_MAX = 2000;

  /** Summarizes a sorted list of {@link TimeMark}s. Returns null if the list is empty. */
  public static @Nullable TimeSpan of(List<TimeMark> marks) {
    boolean dense = true;
    for (int i = 1; i < marks.size(); i++) {
      dense &=
          areClose(marks.get(i - 1), marks.get(i)) && !isStepBack(marks.get(i - 1), marks.get(i));
    }
    return marks.isEmpty() ? null : new TimeSpan(marks.getFirst(), marks.getLast(), dense);
  }

  /**
   * Whether two consecutive {@link TimeMark}s are at most about a second apart, or have no writes
   * between them.
   */
  public static boolean areClose(TimeMark before, TimeMark next) {
    return before.offset() == next.offset() || next.millis() - before.millis() <= GAP_MILLIS_MAX;
  }

  /** Whether the clock jumped back between two consecutive marks. */
  public static boolean isStepBack(TimeMark before, TimeMark next) {
    return before.millis() - next.millis() > CORRECTION_MILLIS_MAX;
  }
}
