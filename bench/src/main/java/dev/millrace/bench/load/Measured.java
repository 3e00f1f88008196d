package dev.millrace.bench.load;

import org.HdrHistogram.Histogram;

/**
 * The result of one run.
 *
 * @param requests the number of completed requests
 * @param nanos the time from the first request to the last reply
 * @param latency request latencies in microseconds
 */
public record Measured(long requests, long nanos, Histogram latency) {
  public double requestsPerSecond() {
    return requests * 1e9 / nanos;
  }

  /** A percentile of latency in milliseconds. */
  public double millisAt(double percentile) {
    return latency.getValueAtPercentile(percentile) / 1000.0;
  }

  public static Histogram newHistogram() {
    return new Histogram(60_000_000, 3);
  }
}
