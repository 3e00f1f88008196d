package dev.millrace.bench.replication;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The result of one load on one master.
 *
 * @param operations those of each second, beginning with the warm-up
 */
record PeakRun(Map<PeakFigure, Double> figures, List<Long> operations) {
  static final int STEAL_PERCENT_MAX = 10;

  double get(PeakFigure figure) {
    return Objects.requireNonNull(figures.get(figure));
  }

  /** Whether the hypervisor took so much CPU time that the figures mislead. */
  boolean isDisturbed() {
    return get(PeakFigure.STEAL) > STEAL_PERCENT_MAX;
  }
}
