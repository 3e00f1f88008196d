package dev.millrace.engine.offline;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.engine.recovery.ReplayClock;
import dev.millrace.engine.recovery.ReplayTimes;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Passes a stream on in slices that end at its time records. All offsets of a slice have the same
 * time, so a filter may drop commands, which moves the others, without changing their times.
 *
 * <p>Owned by: one thread.
 */
final class DatedSlices implements ReplayTarget {
  private final UnitScanner commands = new UnitScanner();
  private final ReplayClock clock;
  private final ReplayTarget target;

  DatedSlices(ReplayTimes times, ReplayTarget target) {
    this.clock = new ReplayClock(times);
    this.target = target;
  }

  @Override
  public void replay(long offset, MemorySegment stream) throws IOException {
    for (long from = 0; from < stream.byteSize(); ) {
      TimeMark next = clock.firstFrom(offset + from + 1);
      long to = next == null ? stream.byteSize() : boundary(stream, from, next.offset() - offset);
      target.replay(offset + from, stream.asSlice(from, to - from));
      from = to;
    }
  }

  /** The first end of a command at or after {@code wanted}, or else the end of the stream. */
  private long boundary(MemorySegment stream, long from, long wanted) {
    long end = from;
    while (end >= 0 && end < wanted && end < stream.byteSize()) {
      end = commands.commandEnd(stream, end);
    }
    return end < 0 ? stream.byteSize() : end;
  }
}
