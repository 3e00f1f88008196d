package dev.millrace.aof.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A summary of consecutive {@link TimeMark}s, which serves most lookups without reading them.
 *
 * @param dense whether the marks date every write in the span to the second
 */
public record TimeSpan(TimeMark first, TimeMark last, boolean dense) {
  /** The maximum gap between two marks that still dates the writes between them to the second. */
  public static final long KNOWN_MILLIS = 1250;

  /** Summarizes marks that are in order; null if there are none. */
  public static @Nullable TimeSpan of(List<TimeMark> marks) {
    boolean dense = true;
    for (int i = 1; i < marks.size(); i++) {
      dense &= areClose(marks.get(i - 1), marks.get(i));
    }
    return marks.isEmpty() ? null : new TimeSpan(marks.getFirst(), marks.getLast(), dense);
  }

  /** Whether the time of every write between two consecutive marks is known. */
  public static boolean areClose(TimeMark before, TimeMark next) {
    return before.offset() == next.offset() || next.millis() - before.millis() <= KNOWN_MILLIS;
  }
}
