package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Programs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@code redis-benchmark} and reads its CSV: {@code
 * "test","rps","avg","min","p50","p95","p99","max"}, latencies in milliseconds. The program has no
 * time limit, so the request count is estimated from the previous run's rate.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class RedisBenchmarkLoad implements Load {
  private static final int RPS = 1;
  private static final int P50 = 4;
  private static final int P99 = 6;
  private static final int FIELDS = 8;
  private static final long RUN_SECONDS_MAX = 300;

  /**
   * The minimum number of pipelines in a run. redis-benchmark measures time in whole milliseconds,
   * so a very short run would be inaccurate.
   */
  private static final long BATCHES_MIN = 2000;

  private final List<String> command = new ArrayList<>();
  private final Traffic traffic;
  private final ProcessFacts own = new ProcessFacts(ProcessHandle.current().pid());
  private double requestsPerSecond = 50_000;

  RedisBenchmarkLoad(String program, int port, Workload workload, int keys) throws IOException {
    traffic = workload.traffic();
    String options =
        format(
            "-h 127.0.0.1 -p %d -c %d -d %d -r %d -P %d -t %s --csv%s",
            port,
            traffic.clients(),
            traffic.valueBytes(),
            keys,
            traffic.pipeline(),
            traffic.form(),
            workload.usesTls() ? " --tls --insecure" : "");
    command.addAll(List.of("timeout", "--foreground", RUN_SECONDS_MAX + "s", program));
    command.addAll(List.of(options.split(" ", -1)));
  }

  @Override
  public Run run(long nanosMax, long requestsMax) throws IOException {
    long estimated = (long) (requestsPerSecond * (nanosMax / 1e9));
    long requests = Math.min(requestsMax, Math.max(estimated, BATCHES_MIN * traffic.pipeline()));
    long cpuBefore = own.endedChildrenMicros();
    List<String> fields = benchmark(requests);
    requestsPerSecond = Double.parseDouble(fields.get(RPS));
    return new Run(
        requests,
        (long) (requests * 1e9 / requestsPerSecond),
        TimeUnit.MICROSECONDS.toNanos(own.endedChildrenMicros() - cpuBefore),
        new Run.Percentiles(
            1e3 * Double.parseDouble(fields.get(P50)),
            1e3 * Double.parseDouble(fields.get(P99)),
            Double.NaN),
        Run.Percentiles.NONE);
  }

  private List<String> benchmark(long requests) throws IOException {
    List<String> commandLine = new ArrayList<>(command);
    commandLine.addAll(List.of("-n", Long.toString(requests)));
    String output = Programs.output(new ProcessBuilder(commandLine));
    for (String line : output.split("\n", -1)) {
      List<String> fields = List.of(line.replace("\"", "").split(",", -1));
      if (fields.size() == FIELDS
          && fields.getFirst().startsWith(traffic.form().name())
          && !fields.get(RPS).equals("inf")) {
        return fields;
      }
    }
    throw new IOException("redis-benchmark printed: " + output);
  }

  @Override
  public String title() {
    return "redis-benchmark";
  }

  @Override
  public void close() {
    // Nothing to close: each run is a separate process.
  }
}
