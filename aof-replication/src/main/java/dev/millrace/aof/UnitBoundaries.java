package dev.millrace.aof;

import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.retention.Pin;
import java.io.IOException;
import java.lang.foreign.Arena;

/** Finds command and transaction boundaries in an AOF. Does I/O, so not for the executor. */
public final class UnitBoundaries {
  private UnitBoundaries() {}

  /**
   * Whether {@code offset} is a command or transaction boundary. Finds out by scanning the segment
   * up to that offset. If the segment has been deleted, the offset cannot be checked and the result
   * is true.
   */
  public static boolean isBoundary(SegmentedLog log, StreamScanner scanner, long offset)
      throws IOException {
    try (Pin pin = log.pin(offset)) {
      return pin == null || lastBoundary(log, scanner, offset) == offset;
    }
  }

  /**
   * Returns the last command or transaction boundary at or before {@code offset}. The caller must
   * hold a {@link Pin} on that offset.
   */
  public static long lastBoundary(SegmentedLog log, StreamScanner scanner, long offset)
      throws IOException {
    Segment segment = log.requireSegmentAt(offset);
    try (SegmentFile file = SegmentFiles.open(log.store(), segment.name());
        Arena arena = Arena.ofShared()) {
      return segment.start() + scanner.wholeUnitsEnd(file.map(arena, offset - segment.start()));
    }
  }
}
