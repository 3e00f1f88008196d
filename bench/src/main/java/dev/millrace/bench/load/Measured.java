package dev.millrace.bench.load;

import org.HdrHistogram.Histogram;

/**
 * What one run gave.
 *
 * @param requests how many were answered
 * @param nanos from the first request to the last reply
 * @param latency of requests, in microseconds
 */
public record Measured(long requests, long nanos, Histogram latency) {
  /** Requests per second. */
  public double requestsPerSecond() {
    return requests * 1e9 / nanos;
  }

  /** A percentile of latency in milliseconds. */
  public double millisAt(double percentile) {
    return latency.getValueAtPercentile(percentile) / 1000.0;
  }

  static Histogram newHistogram() {
    return new Histogram(60_000_000, 3);
  }
}
