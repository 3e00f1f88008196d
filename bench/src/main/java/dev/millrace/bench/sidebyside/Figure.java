package dev.millrace.bench.sidebyside;

/** What the servers are compared by. */
enum Figure {
  THROUGHPUT,
  CPU_TIME;

  double of(Sample sample) {
    return this == THROUGHPUT ? sample.requestsPerSecond() : sample.cpuMicros();
  }

  /** Ascends from better to worse. */
  double rank(double value) {
    return this == THROUGHPUT ? -value : value;
  }
}
