package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.persistence.stream.ArrivalTimes;
import dev.millrace.engine.recovery.ReplayClock;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.util.List;

/**
 * Supplies the {@code time} field of changes. It can be later than the write, but never earlier.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class ChangeTimes {
  private final SegmentedLog log;
  private final Environment environment;
  private final ArrivalTimes arrivals;

  /** Up to this offset, changes may have been fetched, so their arrival says little. */
  private long firstArrival;

  private final WriteTimesFile file;
  private ReplayClock written;
  private long lastAsked;

  ChangeTimes(SegmentedLog log, Environment environment) throws IOException {
    this.log = log;
    this.environment = environment;
    List<OffsetTime> known = log.ledgerEvents().times();
    long end = log.writtenOffset();
    arrivals = ArrivalTimes.of(known, end, environment.currentTimeMillis());
    firstArrival = known.isEmpty() ? end : known.getFirst().offset();
    file = new WriteTimesFile(log.directory());
    written = new ReplayClock(file);
  }

  /** Records that the AOF has reached its current offset by now. */
  void record() {
    arrivals.add(log.writtenOffset(), environment.currentTimeMillis());
  }

  /** Call when changes before this offset have been fetched, and their times with them. */
  void fetched(long upTo) {
    firstArrival = Math.max(firstArrival, upTo);
    written = new ReplayClock(file);
  }

  /** The time by which the stream had reached {@code end}; -1 if unknown. */
  long timeOf(long end) {
    long arrived = arrivals.timeOf(end);
    if (end > firstArrival) {
      return arrived;
    }
    if (end < lastAsked) {
      written = new ReplayClock(file);
    }
    lastAsked = end;
    try {
      TimeMark mark = written.firstFrom(end);
      return mark == null ? arrived : Math.min(arrived, mark.millis());
    } catch (IOException _) {
      // The arrival is a true bound too, and a change matters more than its exact time.
      return arrived;
    }
  }
}
