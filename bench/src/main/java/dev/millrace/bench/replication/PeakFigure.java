package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Digits;

/** What a {@link PeakRun} measures. */
enum PeakFigure {
  RATE("operations/s", 0),
  MEDIAN_SECOND("in the median second", 0),
  WORST_SECOND("in the worst second", 0),
  READ_P50("p50 of reads, ms", 2),
  READ_P99("p99 of reads, ms", 2),
  READ_MAX("longest read, ms", 1),
  MASTER_CPU("the master's CPU time per operation, µs", 2),
  REPLICA_CPU("the replica's CPU time per operation, µs", 2),
  MASTER_JIT("the master's JIT compiler, s", 1),
  REPLICA_JIT("the replica's JIT compiler, s", 1),
  UPTIME("uptime before the peak, s", 0),
  SECONDS("seconds", 0),
  REWRITING("seconds with a rewrite", 0),
  REWRITES("whole rewrites", 0),
  FULL_SYNCS("further full syncs", 0),
  CATCH_UP("caught up after, s", 2),
  FILES("the master's files at most, MB", 0),
  STEAL("steal, %", 1);

  final String title;
  private final int decimals;

  PeakFigure(String title, int decimals) {
    this.title = title;
    this.decimals = decimals;
  }

  boolean isHigherBetter() {
    return this == RATE || this == MEDIAN_SECOND || this == WORST_SECOND;
  }

  /** Rounds to what {@link #cell} shows. */
  double rounded(double value) {
    return Digits.rounded(value, decimals);
  }

  String cell(double value) {
    return Digits.text(value, decimals);
  }
}
