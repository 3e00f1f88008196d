package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.PacedClients;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the cost of {@code aof-compression} during a write peak: latency at a given rate, and
 * throughput at saturation. Runs with and without compression alternate, each on a new server.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "compression-cost",
    description = "Compare a write peak with and without aof-compression.")
final class CompressionCost extends ReplicationCommand {

  @Option(names = "--rounds", description = "Servers for each setting.")
  private int rounds = 3;

  @Option(names = "--seconds", description = "Duration of each of both peaks.")
  private double seconds = 15;

  @Option(names = "--warm-seconds", description = "Unmeasured load before.")
  private double warmSeconds = 10;

  @Option(names = "--rate", description = "Writes per second of the first peak.")
  private double rate = 60_000;

  @Option(names = "--dataset-megabytes", description = "Size of the values.")
  private double datasetMegabytes = 100;

  CompressionCost() {
    super("millrace");
  }

  /** Millrace without and with compression. */
  static List<Contender> variants(Contender millrace) {
    return Stream.of("no", "yes")
        .map(each -> millrace.with("aof-compression " + each, List.of("--aof-compression", each)))
        .toList();
  }

  @Override
  protected void readOptions() {
    requirePositive("--rounds", "--seconds", "--warm-seconds", "--rate", "--dataset-megabytes");
    requireServers(1);
  }

  @Override
  protected String report() {
    return table.markdown(
        format(
            "A web shop with %,.0f MB of sessions. %d clients send pipelines of %d writes: %,.0f"
                + " writes/s for %.0f s, then as fast as they can for as long. Medians and ranges of"
                + " %d rounds. Default settings%s.",
            datasetMegabytes,
            ShopLoad.CLIENTS,
            ShopLoad.PIPELINE,
            rate,
            seconds,
            rounds,
            lineupOptions.describeDirectives()));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    ShopLoad load = new ShopLoad(datasetMegabytes);
    List<Contender> variants = variants(millrace());
    Map<Contender, List<Figures>> all = new LinkedHashMap<>();
    for (int i = 0; i < rounds; i++) {
      for (Contender each : i % 2 == 0 ? variants : variants.reversed()) {
        all.computeIfAbsent(each, _ -> new ArrayList<>()).add(measure(each, load));
      }
    }
    all.forEach((variant, runs) -> {
      table.contender(variant.title());
      for (String title : runs.getFirst().titles()) {
        table.put(title, Figures.medianAndRange(runs, title));
      }
    });
  }

  private Figures measure(Contender variant, ShopLoad load)
      throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      RunningServer server = start(variant, List.of(), resources);
      load.fill(server.client());
      load.run(server.plainPort(), rate, warmSeconds);
      Figures run = new Figures().putAll("at the rate: ", peak(server, load, rate));
      return run.putAll("saturated: ", peak(server, load, PacedClients.UNLIMITED));
    }
  }

  private Figures peak(RunningServer server, ShopLoad load, double perSecond)
      throws IOException, InterruptedException {
    Figures peak = load.run(server.plainPort(), perSecond, seconds);
    Map<String, String> info = server.client().info("replication");
    double plain = (double) PlainClient.number(info, "log_plain_bytes");
    return peak.put(
        "plain / stored bytes", plain / PlainClient.number(info, "log_stored_bytes"), 2);
  }
}
