package dev.millrace.aof.read;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import java.io.IOException;
import java.lang.foreign.Arena;

/** Replays an AOF segment by segment. Does I/O, so it must not run on the executor. */
public final class SegmentReplay {
  private SegmentReplay() {}

  /**
   * Replays the range {@code [from, to)} of the AOF. The range must begin at the start of a
   * segment.
   */
  public static void of(Catalog log, long from, long to, ReplayTarget target) throws IOException {
    for (SegmentInfo segment : log.segmentInfos()) {
      long start = segment.range().start();
      long end = Math.min(segment.range().end(), to);
      if (start >= from && end > start) {
        try (SegmentFile file = SegmentFiles.open(log.store(), segment.name());
            Arena arena = Arena.ofShared()) {
          target.replay(start, file.map(arena, end - start));
        }
      }
    }
  }
}
