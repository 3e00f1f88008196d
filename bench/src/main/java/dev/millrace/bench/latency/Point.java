package dev.millrace.bench.latency;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import java.util.List;

/**
 * The measurements at one load level.
 *
 * @param peerMaximum the requests per second that count as 100 % load
 */
record Point(Level level, double peerMaximum, Comparison rounds) {
  static final List<Figure> FIGURES =
      List.of(Figure.P50, Figure.P99, Figure.P999, Figure.CPU_SHARE);

  double perSecond() {
    return level.perSecond(peerMaximum);
  }

  /** Whether the metric exists at this load level. An idle server has CPU usage but no latency. */
  boolean has(Figure figure) {
    return !level.isIdle() || figure == Figure.CPU_SHARE;
  }

  double median(String contender, Figure figure) {
    return rounds.median(contender, figure::of);
  }
}
