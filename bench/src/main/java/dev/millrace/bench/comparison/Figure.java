package dev.millrace.bench.comparison;

/** A metric by which the servers are compared. */
public enum Figure {
  THROUGHPUT,
  /** CPU time per request. */
  CPU_TIME,
  /** Wall time per request. */
  WALL_TIME,
  /** CPU usage in percent of one core. */
  CPU_SHARE,
  P50,
  P99,
  P999;

  public double of(Sample sample) {
    return switch (this) {
      case THROUGHPUT -> sample.requestsPerSecond();
      case CPU_TIME -> sample.cpuMicros();
      case WALL_TIME -> 1e6 / sample.requestsPerSecond();
      case CPU_SHARE -> sample.cpuPercent();
      case P50 -> sample.run().latency().p50();
      case P99 -> sample.run().latency().p99();
      case P999 -> sample.run().latency().p999();
    };
  }

  /** A sort key: lower is better. */
  double rank(double value) {
    return this == THROUGHPUT ? -value : value;
  }
}
