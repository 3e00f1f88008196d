package dev.millrace.tools.analysis;

import static dev.millrace.tools.analysis.ReportOptions.number;
import static dev.millrace.tools.analysis.ReportOptions.object;

import dev.millrace.tools.aof.Columns;
import dev.millrace.tools.aof.Moment;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * A chart of the write rate over time.
 *
 * <p>Writes are counted in intervals of one second. If there are too many intervals, they are
 * merged into longer ones (law L7). Each row of the chart covers several intervals and shows the
 * busiest one, because a mean would hide a short peak.
 *
 * <p>Owned by: one thread.
 */
final class WriteRate {
  private static final int INTERVALS_MAX = 100_000;
  private static final int ROWS_MAX = 40;
  private static final int BAR_COLUMNS = 24;

  /** Interval lengths in seconds; each is a multiple of the previous one. */
  private static final List<Long> STEPS =
      List.of(1L, 5L, 10L, 30L, 60L, 300L, 600L, 1800L, 3600L, 10_800L);

  private NavigableMap<Long, Sum> intervals = new TreeMap<>();
  private long intervalSeconds = 1;

  /** The number of writes and bytes in a period. */
  static final class Sum {
    long writes;
    long bytes;

    void add(long moreWrites, long moreBytes) {
      writes += moreWrites;
      bytes += moreBytes;
    }
  }

  /**
   * Returns the counters of the interval that contains the given time. The result is valid only
   * until the next call, which may merge intervals.
   */
  Sum at(long millis) {
    while (intervals.size() >= INTERVALS_MAX) {
      Map<Long, Sum> finer = intervals;
      intervals = new TreeMap<>();
      intervalSeconds = longer(intervalSeconds);
      finer.forEach((second, sum) -> intervalOf(second).add(sum.writes, sum.bytes));
    }
    return intervalOf(millis / 1000);
  }

  private Sum intervalOf(long second) {
    return intervals.computeIfAbsent(second - second % intervalSeconds, _ -> new Sum());
  }

  private static long longer(long seconds) {
    return STEPS.stream().filter(step -> step > seconds).findFirst().orElse(2 * seconds);
  }

  /** Returns the JSON report, which lists only the intervals that had writes. */
  Object json() {
    return object(
        "interval_seconds",
        intervalSeconds,
        "intervals",
        intervals.entrySet().stream()
            .map(each -> List.of(each.getKey(), each.getValue().writes, each.getValue().bytes))
            .toList());
  }

  void print(PrintWriter out) {
    if (intervals.isEmpty()) {
      return;
    }
    long step = intervalSeconds;
    while (intervals.lastKey() / step - intervals.firstKey() / step >= ROWS_MAX) {
      step = longer(step);
    }
    out.printf("%nWrite rate: the busiest %d s of every %d s%n", intervalSeconds, step);
    Map.Entry<Long, Sum> mostWrites = peak(sum -> sum.writes);
    Map.Entry<Long, Sum> mostBytes = peak(sum -> sum.bytes);
    Columns chart = new Columns("from", ">writes/s", "", ">bytes/s", "");
    for (long at = intervals.firstKey() / step * step; at <= intervals.lastKey(); at += step) {
      Collection<Sum> row = intervals.subMap(at, at + step).values();
      long writes = row.stream().mapToLong(sum -> sum.writes).max().orElse(0);
      long bytes = row.stream().mapToLong(sum -> sum.bytes).max().orElse(0);
      chart.add(
          Moment.of(at * 1000),
          perSecond(writes),
          bar(writes, mostWrites.getValue().writes),
          perSecond(bytes),
          bar(bytes, mostBytes.getValue().bytes));
    }
    chart.print(out);
    out.printf(
        "  Most writes at %s, most bytes at %s.%n",
        Moment.of(mostWrites.getKey() * 1000), Moment.of(mostBytes.getKey() * 1000));
  }

  private Map.Entry<Long, Sum> peak(ToLongFunction<Sum> metric) {
    return Collections.max(
        intervals.entrySet(), Map.Entry.comparingByValue(Comparator.comparingLong(metric)));
  }

  private String perSecond(long sum) {
    return number(Math.ceilDiv(sum, intervalSeconds));
  }

  private static String bar(long value, long largest) {
    return "#".repeat((int) Math.ceilDiv(value * BAR_COLUMNS, largest));
  }
}
