package dev.millrace.bench.load;

/**
 * The load generator's measurements of one run.
 *
 * @param requests the number of completed requests
 * @param nanos the time from the first request to the last reply
 * @param cpuNanos the generator's own CPU time
 * @param latency the latencies. A closed loop measures each batch. An open loop measures each
 *     request from its scheduled time
 * @param sendDelay how late the requests of an open loop were sent, compared with their schedule
 */
public record Run(
    long requests, long nanos, long cpuNanos, Percentiles latency, Percentiles sendDelay) {
  /** Percentiles of a duration, in microseconds. */
  public record Percentiles(double p50, double p99, double p999) {
    /** Stands for a duration that the run did not measure. */
    public static final Percentiles NONE = new Percentiles(0, 0, 0);
  }

  /** A run without per-request timings. */
  public Run(long requests, long nanos, long cpuNanos) {
    this(requests, nanos, cpuNanos, Percentiles.NONE, Percentiles.NONE);
  }

  /** Returns a copy with the duration extended by {@code moreNanos}. */
  public Run longerBy(long moreNanos) {
    return new Run(requests, nanos + moreNanos, cpuNanos, latency, sendDelay);
  }
}
