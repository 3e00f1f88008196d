package dev.millrace.aof.format;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The summary of consecutive {@link TimeMark}s, which answers most questions without reading them.
 *
 * @param dense whether they tell the time of every write between them to the second
 */
public record TimeSpan(TimeMark first, TimeMark last, boolean dense) {
  /** Two marks this close tell to the second when the writes between them happened. */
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
