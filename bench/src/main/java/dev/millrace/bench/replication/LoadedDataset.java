package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ConstantRate;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Option;

/** The options of a dataset whose keys are overwritten at a constant rate. */
final class LoadedDataset {
  static final String[] OPTIONS = {
    "--gigabytes", "--rate", "--value-bytes", "--undisturbed-seconds"
  };

  @Option(names = "--gigabytes", description = "Size of the dataset.")
  private double gigabytes = 4;

  @Option(names = "--rate", description = "Writes per second.")
  double rate = 1000;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  int valueBytes = 1000;

  @Option(names = "--undisturbed-seconds", description = "Duration of the baseline measurement.")
  double undisturbedSeconds = 60;

  long keys() {
    return Math.max(1, (long) (gigabytes * 1e9 / valueBytes));
  }

  SteadyLoad write(RunningServer server, int connections) {
    String value = ValueDraw.incompressible(valueBytes);
    ConstantRate sets =
        new ConstantRate(server.plainPort(), connections, Form.SET, value, KeyDraw.uniform(keys()));
    return new SteadyLoad(sets, rate);
  }

  /** Returns the latencies of the undisturbed seconds, which begin after {@code leadSeconds}. */
  Histogram baseline(SteadyLoad load, double leadSeconds) throws IOException, InterruptedException {
    Time.sleep(leadSeconds);
    load.latencies();
    Time.sleep(undisturbedSeconds);
    return load.latencies();
  }
}
