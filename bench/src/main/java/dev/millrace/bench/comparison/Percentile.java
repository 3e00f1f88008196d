package dev.millrace.bench.comparison;

import java.util.List;
import org.HdrHistogram.Histogram;

/** The points of a latency histogram that tables show. */
public enum Percentile {
  P50("p50", 50),
  P90("p90", 90),
  P99("p99", 99),
  P999("p99.9", 99.9),
  LONGEST("longest", 100);

  public final String title;
  private final double percent;

  Percentile(String title, double percent) {
    this.title = title;
    this.percent = percent;
  }

  public long of(Histogram latencies) {
    return latencies.getValueAtPercentile(percent);
  }

  /** Compares the microseconds of an undisturbed period with those during an event. */
  public static void compare(Histogram undisturbed, String event, Histogram during, Figures into) {
    for (Percentile each : List.of(P50, P99, P999, LONGEST)) {
      into.put(each.title + " undisturbed, ms", each.of(undisturbed) / 1e3, 2);
      into.put(each.title + " during " + event + ", ms", each.of(during) / 1e3, 2);
      into.put("ratio of " + each.title, (double) each.of(during) / each.of(undisturbed), 2);
    }
  }
}
