package dev.millrace.bench.load;

/**
 * One run as the load generator saw it.
 *
 * @param requests how many were answered
 * @param nanos from the first request to the last reply
 * @param cpuNanos the generator's own CPU time
 * @param p50Millis the median latency of a batch
 * @param p99Millis its 99th percentile
 */
public record Run(long requests, long nanos, long cpuNanos, double p50Millis, double p99Millis) {
  /** The same run, counted as ending so much later. */
  public Run longerBy(long moreNanos) {
    return new Run(requests, nanos + moreNanos, cpuNanos, p50Millis, p99Millis);
  }
}
