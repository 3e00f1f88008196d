package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.comparison.ChartFile;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code bench/commands} benchmark: its options and main loop. */
@Command(
    name = "bench/commands",
    description = "Measures the CPU time of each kind of request beside Redis and Valkey.")
@SuppressWarnings("NullAway.Init") // picocli and readOptions() initialize the fields
public final class CommandsRun extends ComparisonCommand {
  @Option(names = "--only", paramLabel = "REGEX", description = "Only the rows that contain this.")
  private Pattern only = Pattern.compile("");

  @Option(names = "--rounds", description = "Turns of each server in each row.")
  private int rounds = 5;

  @Option(names = "--seconds", description = "The length of a turn.")
  private double seconds = 0.1;

  @Option(
      names = "--warmup-seconds",
      description = "A JVM runs each row until its JIT compiler is idle, for at most this long.")
  private double warmupSeconds = 5;

  @Mixin private ChartFile chart;

  private List<Workload> selected;
  private Results results;

  @Override
  protected void readOptions() throws IOException {
    selected =
        Catalog.workloads().stream().filter(each -> only.matcher(each.title()).find()).toList();
    require(!selected.isEmpty(), "--only: no row contains '" + only + "'");
    require(rounds >= 1, "--rounds must be at least 1");
    require(!lineup.ratedTitles().isEmpty(), "a comparison needs at least two servers");
    results = new Results(lineup.titles());
  }

  @Override
  protected String report() {
    return results.markdown();
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    measure(selected.stream().filter(each -> each.kind() != Kind.CLUSTER).toList());
    measure(selected.stream().filter(each -> each.kind() == Kind.CLUSTER).toList());
    chart.write(results::chart);
  }

  /**
   * Starts the servers and measures the workloads. Cluster and standalone workloads must not be
   * mixed.
   */
  private void measure(List<Workload> workloads) throws IOException, InterruptedException {
    if (workloads.isEmpty()) {
      return;
    }
    try (Resources resources = new Resources()) {
      Map<String, RunningServer> servers = new LinkedHashMap<>();
      for (Contender each : lineup.all()) {
        Contender started =
            workloads.getFirst().kind() == Kind.CLUSTER ? ClusterNodes.of(each) : each;
        servers.put(each.title(), start(started, Durability.EVERYSEC.directives(), resources));
      }
      for (RunningServer server : servers.values()) {
        server.awaitRehearsal(progress);
      }
      Measurement measurement =
          new Measurement(
              servers, lineup.peerTitles(), rounds, Time.nanos(seconds), Time.nanos(warmupSeconds));
      for (Kind kind : Kind.values()) {
        List<Workload> ofKind = workloads.stream().filter(each -> each.kind() == kind).toList();
        if (!ofKind.isEmpty()) {
          measure(measurement, kind, ofKind);
        }
      }
    }
  }

  /** Resets the dataset, and then measures the workloads of one kind. */
  private void measure(Measurement measurement, Kind kind, List<Workload> workloads)
      throws IOException, InterruptedException {
    for (RunningServer server : measurement.servers().values()) {
      server.call("FLUSHALL SYNC");
      if (kind.usesDataset()) {
        Catalog.loadDataset(server.plainPort());
      }
    }
    for (Workload workload : workloads) {
      try {
        Comparison row = measurement.of(workload);
        results.add(kind, row);
        progress.println(format("%5.2f  %s", results.ratio(row), workload.title()));
      } catch (IOException e) {
        throw new IOException(workload.title() + ": " + e.getMessage(), e);
      }
    }
  }
}
