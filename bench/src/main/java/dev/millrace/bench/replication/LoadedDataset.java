package dev.millrace.bench.replication;

import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import picocli.CommandLine.Option;

/**
 * Options and write load for a dataset whose keys are overwritten at a constant rate.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class LoadedDataset {
  private static final int FULL_SPEED_PIPELINE = 16;

  @Option(names = "--gigabytes", description = "Size of the dataset.", defaultValue = "4")
  private double gigabytes;

  @Option(names = "--rate", description = "Writes per second.", defaultValue = "1000")
  private double rate;

  @Option(names = "--value-bytes", description = "Value size in bytes.", defaultValue = "1000")
  private int valueBytes;

  @Option(
      names = "--undisturbed-seconds",
      description = "Seconds of undisturbed baseline measurement.",
      defaultValue = "60")
  private double undisturbedSeconds;

  void check(Contest contest) {
    contest.requirePositive("--gigabytes", gigabytes);
    contest.requirePositive("--rate", rate);
    contest.requirePositive("--value-bytes", valueBytes);
    contest.requirePositive("--undisturbed-seconds", undisturbedSeconds);
  }

  double undisturbedSeconds() {
    return undisturbedSeconds;
  }

  double rate() {
    return rate;
  }

  int valueBytes() {
    return valueBytes;
  }

  long keys() {
    return Math.max(1, (long) (gigabytes * 1e9 / valueBytes));
  }

  /** Sets every key once. */
  void fill(Contest contest, MeasuredServer server, PlainClient client) throws IOException {
    contest.fill(server, client, keys(), valueBytes);
  }

  /** Sends the given number of writes as fast as the server accepts them. */
  void writeAtFullSpeed(Contest contest, MeasuredServer server, long writes) throws IOException {
    new ClosedLoop(
            server.port(),
            contest.connections(),
            FULL_SPEED_PIPELINE,
            Form.SET,
            Contest.value(valueBytes),
            Contest.randomKeys(keys()))
        .run(writes);
  }

  /** Starts the write load, which stops after {@code secondsMax} at the latest. */
  SteadyLoad write(Contest contest, MeasuredServer server, double secondsMax) {
    return new SteadyLoad(
        contest.writes(server, keys(), valueBytes), rate, (long) (rate * secondsMax));
  }
}
