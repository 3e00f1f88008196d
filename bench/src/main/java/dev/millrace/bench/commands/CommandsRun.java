package dev.millrace.bench.commands;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.Time;
import dev.millrace.bench.servers.TlsServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code bench/commands} benchmark: its options and main loop. */
@Command(
    name = "bench/commands",
    description = "Times each command, service and tool, compared with Redis and Valkey.")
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

  @Option(names = "--inputs", description = "main, or held_out: inputs that nobody tunes to.")
  private Catalog.Inputs inputs = Catalog.Inputs.MAIN;

  @Option(names = "--megabytes", split = ",", description = "The sizes of the AOF for the tools.")
  private List<Integer> megabytes = List.of(1, 1000);

  private List<Workload> selected;
  private List<String> tools;
  private Results results;

  @Override
  protected void readOptions() throws IOException {
    selected =
        Catalog.workloads(inputs).stream()
            .filter(each -> only.matcher(each.title()).find())
            .toList();
    tools = Catalog.tools().stream().filter(only.asPredicate()).toList();
    require(!selected.isEmpty() || !tools.isEmpty(), "--only: no row contains '" + only + "'");
    require(rounds >= 1, "--rounds must be at least 1");
    require(!lineup.ratedTitles().isEmpty(), "a comparison needs at least two servers");
    require(tools.isEmpty() || !lineup.peers().isEmpty(), "the tools' baselines need a peer");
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
    for (int size : tools.isEmpty() ? List.<Integer>of() : megabytes) {
      progress.println("writing " + size + " MB for the tools");
      try (Resources resources = new Resources()) {
        ToolRuns runs = new ToolRuns(lineup, Catalog.writesForTools(inputs), size, resources);
        for (String line : tools) {
          record(Kind.TOOL, runs.of(line, rounds));
        }
      }
    }
  }

  private void record(Kind kind, Comparison row) {
    progress.println(format("%5.2f  %s", results.add(kind, row), row.title()));
  }

  /** Adds the settings that the workloads need, and keeps the titles of the table's columns. */
  private List<Contender> contendersFor(List<Workload> workloads)
      throws IOException, InterruptedException {
    Set<Kind> kinds = workloads.stream().map(Workload::kind).collect(Collectors.toSet());
    List<Contender> all = new ArrayList<>();
    for (Contender each : lineup.all()) {
      boolean serves = kinds.contains(Kind.SERVICE) && !lineup.runsPeer(each);
      Contender started = serves ? Services.enabledIn(each) : each;
      Contender node = kinds.contains(Kind.CLUSTER) ? ClusterNodes.of(started) : started;
      all.add(node.with(each.title(), List.of()));
    }
    return kinds.contains(Kind.TLS) ? TlsServers.of(all) : all;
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
      for (Contender each : contendersFor(workloads)) {
        servers.put(each.title(), start(each, Durability.EVERYSEC.directives(), resources));
      }
      for (RunningServer server : servers.values()) {
        server.awaitRehearsal(progress);
      }
      Measurement measurement =
          new Measurement(
              servers,
              lineup.peerTitles(),
              lineup::runsPeer,
              rounds,
              Time.nanos(seconds),
              Time.nanos(warmupSeconds));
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
        record(kind, measurement.of(workload));
      } catch (IOException e) {
        throw new IOException(workload.title() + ": " + e.getMessage(), e);
      }
    }
  }
}
