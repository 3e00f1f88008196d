package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.NativeLoad;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs a {@link DelayProbe} while the master takes other writes at several rates.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "delay",
    description = "Measure how soon a write is visible on a replica that keeps up.")
final class Delay extends ReplicaComparison {
  private static final Traffic TRAFFIC = new Traffic(Form.SET, 50, 1, 64, Traffic.Security.PLAIN);
  private static final int KEYS = 100_000;
  private static final int WARMUP_RATE = 20_000;

  @Option(names = "--loads", split = ",", description = "Other writes per second.")
  private List<Integer> loads = List.of(0, 1000, 10_000);

  @Option(names = "--seconds", description = "Duration of each load.")
  private double seconds = 8;

  @Option(names = "--warmup-seconds", description = "Duration of the warm-up at 20,000 writes/s.")
  private double warmupSeconds = 22;

  @Override
  protected void readOptions() {
    requirePositive("--seconds", "--warmup-seconds");
    require(loads.stream().allMatch(rate -> rate >= 0), "--loads must not be negative");
  }

  @Override
  protected String report() {
    return table.markdown(
        Markdown.format("%.1f s at each load. Times are from sending the write.", seconds));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    inTurn(lineup.all(), this::measure);
  }

  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    RunningServer master = startOnVolume(contender, BENCHMARK_SETTINGS, resources);
    LoadGenerator generator = new LoadGenerator("cc", LoadGenerator.Io.EPOLL, false);
    resources.add(generator::close);
    Path keys = generator.drawKeys(KEYS, KeyDraw.uniform(KEYS));
    MeasuredServer server = master.startEmpty();
    try (Replica _ = master.attach(server);
        NativeLoad load = generator.connect(master.plainPort(), TRAFFIC, keys);
        DelayProbe probe = new DelayProbe(master.client(), server)) {
      var _ = probe(probe, load, WARMUP_RATE, Time.nanos(warmupSeconds));
      for (int rate : loads.stream().distinct().toList()) {
        DelayProbe.Result result = probe(probe, load, rate, Time.nanos(seconds));
        String row = Markdown.format("%,d writes/s: ", rate);
        table.count(row + "reply, p50, µs", result.replied().getValueAtPercentile(50));
        table.count(row + "visible, p50, µs", result.visible().getValueAtPercentile(50));
        table.count(row + "visible, p99, µs", result.visible().getValueAtPercentile(99));
        table.count(row + "with WAIT 1, p50, µs", result.waited().getValueAtPercentile(50));
        table.decimal(row + "reads that miss the write, %", result.missedPercent());
      }
    }
  }

  private static DelayProbe.Result probe(DelayProbe probe, NativeLoad load, int rate, long nanos)
      throws IOException, InterruptedException {
    if (rate == 0) {
      return probe.run(nanos);
    }
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<?> others = thread.submit(() -> load.runAtRate(nanos, rate, 1));
      DelayProbe.Result result = probe.run(nanos);
      others.get();
      return result;
    } catch (ExecutionException e) {
      throw new IOException("the load failed", e.getCause());
    }
  }
}
