package dev.millrace.engine.recovery;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.util.List;

/**
 * Tells a replay when its commands were written. Some commands of stock servers depend on the
 * clock: Redis before 7.0 replicates relative TTLs, and TS.INCRBY may lack its timestamp.
 */
@FunctionalInterface
public interface ReplayTimes {
  /** The most records that {@link #around} returns. */
  int MARKS_MAX = 4096;

  /** The times of a stream that has no records. */
  ReplayTimes NONE = _ -> List.of();

  /** The last record before an offset, if there is one, and those that follow it. */
  List<TimeMark> around(long offset) throws IOException;
}
