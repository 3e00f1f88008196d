package dev.millrace.aof;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.retention.Pin;
import java.io.IOException;
import java.lang.foreign.Arena;

/** Where units begin in a log. Does I/O: for any thread but the executor. */
public final class UnitPlaces {
  private UnitPlaces() {}

  /**
   * Whether {@code offset} lies between two units of the stream, as {@code scanner} sees them.
   * Reads the segment up to there. True for what is not held any more.
   */
  public static boolean isBetween(SegmentedLog log, StreamScanner scanner, long offset)
      throws IOException {
    try (Pin pin = log.pin(offset)) {
      return pin == null || lastEnd(log, scanner, offset) == offset;
    }
  }

  /** Where the last unit ends that ends at or before {@code offset}, which is pinned. */
  public static long lastEnd(SegmentedLog log, StreamScanner scanner, long offset)
      throws IOException {
    Segment segment = log.requireSegmentAt(offset);
    try (SegmentFile file = SegmentFiles.open(log.store(), segment.name());
        Arena arena = Arena.ofShared()) {
      return segment.start() + scanner.wholeUnitsEnd(file.map(arena, offset - segment.start()));
    }
  }
}
