package dev.millrace.engine.web;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Computes the write rate of the last hour from the timestamps stored with the AOF. The result
 * needs no sampling and survives a restart.
 *
 * <p>Runs on: a thread that may wait for the disk.
 */
final class HourOfWrites {
  private static final int SECONDS = 3600;
  private static final int POINT_SECONDS = 10;
  private static final int PAGE_MARKS = 1024;

  private HourOfWrites() {}

  /**
   * Returns one point per 10-second interval: its start in Unix milliseconds, and its peak bytes
   * per second.
   */
  static List<List<Long>> points(SegmentedLog log) throws IOException {
    WriteTimesFile times = new WriteTimesFile(log.directory());
    long nowMillis = log.environment().currentTimeMillis();
    long oldest = log.held().start();
    long first = (nowMillis / 1000 / POINT_SECONDS + 1) * POINT_SECONDS - SECONDS;
    long[] bytes = new long[SECONDS];
    TimeMark start = times.lastBefore(first * 1000);
    List<TimeMark> page = times.read(start == null ? 0 : start.offset(), PAGE_MARKS);
    while (!page.isEmpty() && page.getFirst().offset() < page.getLast().offset()) {
      for (int i = 1; i < page.size(); i++) {
        TimeMark before = page.get(i - 1);
        TimeMark mark = page.get(i);
        long second = mark.millis() / 1000 - first;
        // Two timestamps in the same second show how many bytes were written in that second. The
        // exception is a jump to the AOF's first offset, which comes from a full sync and not from
        // writes.
        boolean isBurst = before.millis() / 1000 == mark.millis() / 1000 && mark.offset() != oldest;
        if (isBurst && second >= 0 && second < SECONDS) {
          bytes[(int) second] += mark.offset() - before.offset();
        }
      }
      page = times.read(page.getLast().offset(), PAGE_MARKS);
    }
    return IntStream.iterate(0, at -> at < SECONDS, at -> at + POINT_SECONDS)
        .mapToObj(at ->
            List.of(
                (first + at) * 1000, Arrays.stream(bytes, at, at + POINT_SECONDS).max().orElse(0)))
        .toList();
  }
}
