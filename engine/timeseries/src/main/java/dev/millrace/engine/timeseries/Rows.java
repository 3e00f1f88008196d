package dev.millrace.engine.timeseries;

/** Receives the result of a query for one series. */
@FunctionalInterface
interface Rows {
  /** Receives a time and the first {@code width} values: one, or one for each aggregator. */
  void row(long time, double[] values, int width);
}
