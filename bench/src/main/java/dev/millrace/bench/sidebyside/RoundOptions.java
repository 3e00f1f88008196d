package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.ComparisonCommand.require;
import static java.util.Objects.requireNonNullElse;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options for the number and length of measurement rounds. */
final class RoundOptions {
  private static final int ROUNDS = 28;
  private static final int LONG_RUN_FACTOR = 3;
  private static final int CONSTANT_RATE_ROUNDS = 7;
  private static final int PIPELINE_FACTOR_MAX = 8;

  @Option(
      names = "--rounds",
      description = "Measured rounds per workload. Default: 28, or 14 where runs are long.")
  private @Nullable Integer rounds;

  @Option(
      names = "--round-millis",
      description =
          "Length of a server's run in a round. Runs are long, three times this, for handshakes,"
              + " redis-benchmark, and 2,000 or more clients.")
  private int roundMillis = 60;

  @Option(
      names = "--requests",
      description =
          "End a run after this many requests instead; up to eight times as many with pipelines.")
  private @Nullable Long requests;

  @Option(
      names = "--warmup",
      description = "Unmeasured runs of each server before each workload; 0 disables the warm-up.")
  int warmup = 2;

  @Option(
      names = "--warmup-seconds",
      description =
          "A JVM's warm-up goes on until its JIT compiler is idle, for at most this long.")
  double warmupSeconds = 10;

  @Option(
      names = "--starts",
      description =
          "How many times all servers are started, each time for a share of the rounds, because"
              + " a JVM's speed varies from start to start.")
  int starts = 1;

  @Option(names = "--seed", description = "Seed of the servers' order and of the keys.")
  long seed = 2026;

  @Option(
      names = "--minutes",
      description = "After this many minutes, measure only one round of each remaining workload.")
  int minutes = 30;

  @Option(
      names = "--constant-rate",
      description =
          "Also measure latency at this fraction of the first peer's throughput, from each"
              + " request's scheduled time; 0 disables it. Applies to"
              + " workloads without a pipeline or TLS.")
  double constantRate;

  @Option(names = "--constant-seconds", description = "Duration of each constant-rate run.")
  double constantSeconds = 10;

  /** Throws {@link IllegalArgumentException} if the options are invalid. */
  void validate() {
    require(requireNonNullElse(rounds, ROUNDS) >= 1, "--rounds must be at least 1");
    require(roundMillis >= 1, "--round-millis must be at least 1");
    require(requireNonNullElse(requests, 1L) >= 1, "--requests must be at least 1");
    require(
        starts >= 1 && starts <= requireNonNullElse(rounds, ROUNDS / 2),
        "--starts must be between 1 and --rounds");
  }

  /**
   * Returns the number of the last round to run before the servers are stopped. {@code --starts}
   * spreads the rounds evenly over several server launches. With 28 rounds and 2 launches, this
   * returns 14 for the first launch and 28 for the second.
   */
  int roundsUntil(int start, Workload workload) {
    return requireNonNullElse(rounds, workload.needsLongRuns() ? ROUNDS / 2 : ROUNDS)
        * start
        / starts;
  }

  int constantRateRounds() {
    return requireNonNullElse(rounds, CONSTANT_RATE_ROUNDS);
  }

  long nanosMax(Workload workload) {
    long millis = (long) roundMillis * (workload.needsLongRuns() ? LONG_RUN_FACTOR : 1);
    return requests == null ? TimeUnit.MILLISECONDS.toNanos(millis) : Long.MAX_VALUE;
  }

  long requestsMax(Workload workload) {
    return requests == null ? Long.MAX_VALUE : scaled(requests, workload.traffic().pipeline());
  }

  /**
   * Multiplies a request count by the pipeline depth, up to a limit. Pipelined requests are faster,
   * so a run of similar length needs more of them.
   */
  static long scaled(long requests, int pipeline) {
    return requests * Math.min(pipeline, PIPELINE_FACTOR_MAX);
  }

  String describeRuns() {
    return requests == null
        ? "%d or %d ms".formatted(roundMillis, roundMillis * LONG_RUN_FACTOR)
        : requests + " requests (more with a pipeline)";
  }
}
