package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Reports;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code bench/commands} benchmark: its options and main loop. */
@Command(
    name = "bench/commands",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    sortOptions = false,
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

  @Option(names = "--chart", description = "Draw the sorted ratios into this SVG file.")
  private @Nullable Path chart;

  private List<Workload> selected;
  private Results results;

  CommandsRun(Contender checkout) {
    super(checkout);
  }

  public static void main(String[] arguments) throws IOException {
    System.exit(new CommandLine(new CommandsRun(Contender.millrace())).execute(arguments));
  }

  @Override
  protected void readOptions() throws IOException {
    selected =
        Catalog.workloads().stream().filter(each -> only.matcher(each.title()).find()).toList();
    require(!selected.isEmpty(), "--only: no row contains '" + only + "'");
    require(rounds >= 1, "--rounds must be at least 1");
    Reports.requireDirectoryOf("--chart", chart);
    require(!lineup.ratedTitles().isEmpty(), "a comparison needs at least two servers");
    results = new Results(Lineup.titles(lineup.all()));
  }

  @Override
  protected String report() {
    return results.markdown();
  }

  @Override
  protected void save(String markdown) throws IOException {
    if (chart != null && isComplete()) {
      Files.writeString(chart, results.chart());
    }
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    measure(selected.stream().filter(each -> each.kind() != Kind.CLUSTER).toList());
    measure(selected.stream().filter(each -> each.kind() == Kind.CLUSTER).toList());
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
        progress.println("starting " + each.title());
        Contender started =
            workloads.getFirst().kind() == Kind.CLUSTER ? ClusterNodes.of(each) : each;
        RunningServer server =
            new RunningServer(started, List.of(), Durability.EVERYSEC.directives(), resources);
        servers.put(each.title(), server);
      }
      Measurement measurement =
          new Measurement(
              servers,
              lineup.peerTitles(),
              rounds,
              (long) (seconds * 1e9),
              (long) (warmupSeconds * 1e9));
      for (Kind kind : Kind.values()) {
        measure(measurement, workloads.stream().filter(each -> each.kind() == kind).toList());
      }
    }
  }

  /**
   * Resets the dataset, and then measures the workloads. All of them must belong to the same
   * category.
   */
  private void measure(Measurement measurement, List<Workload> workloads)
      throws IOException, InterruptedException {

    if (workloads.isEmpty()) {
      return;
    }
    Kind kind = workloads.getFirst().kind();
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
