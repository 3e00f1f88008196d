package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the cost of {@code aof-compression} during a write peak: latency at a given rate, and
 * throughput at saturation. Runs with and without compression alternate, each on a new server.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "compression-cost",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Compare a write peak with and without aof-compression.")
final class CompressionCost implements Callable<Integer> {
  private static final List<String> SETTINGS = List.of("no", "yes");

  @Option(names = "--rounds", description = "Servers for each setting.", defaultValue = "3")
  private int rounds;

  @Option(names = "--seconds", description = "Duration of each of both peaks.", defaultValue = "15")
  private double seconds;

  @Option(names = "--warm-seconds", description = "Unmeasured load before.", defaultValue = "10")
  private double warmSeconds;

  @Option(
      names = "--rate",
      description = "Writes per second of the first peak.",
      defaultValue = "60000")
  private double rate;

  @Option(names = "--dataset-megabytes", description = "Size of the values.", defaultValue = "100")
  private double datasetMegabytes;

  @Mixin private final Contest contest;

  /**
   * The throughput and latencies during a burst of writes, and the AOF's compression ratio
   * afterwards.
   */
  private record Peak(ShopLoad.Outcome outcome, double ratio) {
    double millisAt(double percentile) {
      return outcome.micros().getValueAtPercentile(percentile) / 1000.0;
    }
  }

  private record Round(String setting, Peak paced, Peak saturated) {}

  CompressionCost(Contender millrace) {
    contest = new Contest(millrace);
  }

  static Contender contender(Contest contest, String compression) {
    return contest
        .millrace()
        .with("aof-compression " + compression, Contest.directive("aof-compression", compression));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--rounds", rounds);
    contest.requirePositive("--seconds", seconds);
    contest.requirePositive("--warm-seconds", warmSeconds);
    contest.requirePositive("--rate", rate);
    contest.requirePositive("--dataset-megabytes", datasetMegabytes);
    ShopLoad load = new ShopLoad(datasetMegabytes);
    List<Round> all = new ArrayList<>();
    for (int i = 0; i < rounds; i++) {
      for (String setting : i % 2 == 0 ? SETTINGS : SETTINGS.reversed()) {
        all.add(measure(setting, load));
      }
    }
    Table table = new Table();
    for (String setting : SETTINGS) {
      table.contender(contender(contest, setting).title());
      List<Round> own = all.stream().filter(round -> round.setting().equals(setting)).toList();
      report(table, "at the rate", own.stream().map(Round::paced).toList());
      report(table, "saturated", own.stream().map(Round::saturated).toList());
    }
    contest.print(table.markdown(heading()));
    return 0;
  }

  private Round measure(String setting, ShopLoad load) throws IOException, InterruptedException {
    try (MeasuredServer server =
            contest.startWithDefaults(contender(contest, setting), List.of(), List.of());
        PlainClient client = new PlainClient(server.port())) {
      load.fill(client);
      load.run(server.port(), rate, warmSeconds);
      Peak paced = new Peak(load.run(server.port(), rate, seconds), ratio(client));
      Peak saturated =
          new Peak(load.run(server.port(), ShopLoad.UNLIMITED, seconds), ratio(client));
      server.kill();
      return new Round(setting, paced, saturated);
    }
  }

  private static double ratio(PlainClient client) throws IOException {
    Map<String, String> info = client.info("replication");
    return (double) PlainClient.number(info, "log_plain_bytes")
        / PlainClient.number(info, "log_stored_bytes");
  }

  private static void report(Table table, String load, List<Peak> peaks) {
    table.put(
        load + ": writes/s", spread("%,.0f", peaks, peak -> peak.outcome().writesPerSecond()));
    table.put(load + ": p50, ms", spread("%.2f", peaks, peak -> peak.millisAt(50)));
    table.put(load + ": p99, ms", spread("%.2f", peaks, peak -> peak.millisAt(99)));
    table.put(load + ": plain / stored bytes", spread("%.2f", peaks, Peak::ratio));
  }

  private static String spread(String format, List<Peak> peaks, ToDoubleFunction<Peak> figure) {
    List<Double> sorted = peaks.stream().map(figure::applyAsDouble).sorted().toList();
    return String.format(
        Locale.ROOT,
        format + " (" + format + " to " + format + ")",
        Contest.median(sorted),
        sorted.getFirst(),
        sorted.getLast());
  }

  private String heading() {
    return String.format(
        Locale.ROOT,
        "A web shop with %,.0f MB of sessions. %d clients send pipelines of %d writes: %,.0f"
            + " writes/s for %.0f s, then as fast as they can for as long. Medians and ranges of %d"
            + " rounds. %s",
        datasetMegabytes,
        ShopLoad.CLIENTS,
        ShopLoad.PIPELINE,
        rate,
        seconds,
        rounds,
        contest.describeSettings(List.of()));
  }
}
