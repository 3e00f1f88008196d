package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.BarChart;
import dev.millrace.bench.comparison.ChartFile;
import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.MachineOptions;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.ConstantRate;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.TlsServers;
import dev.millrace.bench.sidebyside.Workload.Generator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Compares Millrace with Redis and Valkey. All servers are up at once with the same keys, and each
 * workload is measured in many short {@link Rounds}.
 */
@Command(
    name = "bench/side-by-side",
    description = "Compare Millrace with Redis and Valkey in many short rounds.")
@SuppressWarnings("NullAway.Init") // picocli and readOptions() initialize the fields
public final class SideBySide extends ComparisonCommand {
  private static final double CONSTANT_RATE_WARMUP_SECONDS = 2;

  @Mixin private WorkloadOptions workloadOptions;
  @Mixin private RoundOptions roundOptions;
  @Mixin private MachineOptions machine;

  @Option(
      names = "--durability",
      description = "Persistence of all servers: ${COMPLETION-CANDIDATES}.")
  private Durability durability = Durability.EVERYSEC;

  @Option(
      names = "--replicas",
      description =
          "Number of stock replicas attached to each server. Also reports the throughput"
              + " measured until the replicas have caught up.")
  private int replicas;

  @Option(
      names = "--memory-keys",
      description = "Also measure the memory per key, with this many keys; 0 disables it.")
  private long memoryKeys;

  @Option(names = "--redis-benchmark", description = "The executable of redis-benchmark.")
  private String redisBenchmark = "redis-benchmark";

  @Mixin private ChartFile chart;

  private final Set<String> generators = new LinkedHashSet<>();
  private List<Workload> workloads;
  private Report report;
  private SplittableRandom order;

  public SideBySide() {
    super("millrace", "epoll", "redis7", "redis8", "valkey9");
  }

  @Override
  protected String report() {
    return report.markdown(settings());
  }

  @Override
  protected void readOptions() {
    roundOptions.validate();
    workloads = workloadOptions.workloads();
    report = new Report(lineup);
    order = new SplittableRandom(roundOptions.seed);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    machine.pinThisProcess();
    boolean withTls = workloads.stream().anyMatch(Workload::usesTls);
    List<Contender> contenders = withTls ? TlsServers.of(lineup.all()) : lineup.all();
    try (LoadGenerator generator = machine.generator(withTls)) {
      for (int start = 1; start <= roundOptions.starts && (start == 1 || !isOverTime()); start++) {
        startAndCompare(start, contenders, generator);
      }
    }
    List<String> drawn =
        lineup.ours().isEmpty() ? lineup.ratedTitles() : Lineup.titles(lineup.ours());
    chart.write(() -> BarChart.svg(report.comparisons(), drawn, "request"));
    if (memoryKeys > 0) {
      for (Contender contender : lineup.all()) {
        progress.println("memory per key: " + contender.title());
        MemoryPerKey.Filler strings =
            client -> client.fill(memoryKeys, workloadOptions.valueBytes());
        report.addMemory(
            contender.title(),
            MemoryPerKey.measure(
                contender, machine.serverPrefix(), memoryKeys, memoryKeys, strings));
      }
    }
  }

  private void startAndCompare(int start, List<Contender> contenders, LoadGenerator generator)
      throws IOException, InterruptedException {
    List<RunningServer> servers = new ArrayList<>();
    try (Resources resources = new Resources()) {
      for (Contender contender : contenders) {
        progress.println("starting " + contender.title());
        servers.add(
            new RunningServer(
                contender, machine.serverPrefix(), durability.directives(), resources));
        for (int i = 0; i < replicas; i++) {
          String replica = lineup.replicaProgram(contender, lineupOptions.redisServer());
          servers.getLast().attachReplica(replica, machine.serverPrefix());
        }
      }
      for (RunningServer server : servers) {
        server.awaitRehearsal(progress);
      }
      for (int i = 0; i < workloads.size(); i++) {
        Workload workload = workloads.get(i);
        progress.println("%d of %d: %s".formatted(i + 1, workloads.size(), workload.title()));
        compare(workload, roundOptions.roundsUntil(start, workload), servers, generator);
        if (roundOptions.constantRate > 0 && (start == roundOptions.starts || isOverTime())) {
          measureAtRate(workload, servers);
        }
      }
    }
  }

  private void compare(
      Workload workload, int roundsWanted, List<RunningServer> servers, LoadGenerator generator)
      throws IOException, InterruptedException {
    int keys = workloadOptions.keys(workload);
    Path drawn = generator.drawKeys(keys, workloadOptions.keyDraw(workload, roundOptions.seed));
    Comparison comparison = report.comparison(workload.title());
    try (Rounds rounds = new Rounds(workload, roundOptions)) {
      for (RunningServer server : servers) {
        try {
          server.fill(generator, keys, workload.traffic().valueBytes());
          Load load =
              workload.generator() == Generator.OWN
                  ? generator.connect(server.port(workload.usesTls()), workload.traffic(), drawn)
                  : new RedisBenchmarkLoad(
                      redisBenchmark, server.port(workload.usesTls()), workload, keys);
          generators.add(load.title());
          rounds.add(server, load);
        } catch (IOException e) {
          throw server.explain(e);
        }
      }
      if (workload.traffic().form() == Form.CACHE) {
        // The warm-up gave some keys a TTL. Rewrite all keys to clear those TTLs. Otherwise a
        // server with a longer warm-up would have more expiring keys and a lower hit rate.
        for (RunningServer server : servers) {
          generator.fill(server.plainPort(), keys, workload.traffic().valueBytes());
        }
      }
      progress.println("warmed up; measuring");
      while (comparison.rounds() < (isOverTime() ? 1 : roundsWanted)) {
        Rounds.Round round = rounds.runRound(order);
        comparison.add(round.samples());
        if (replicas > 0) {
          report.comparison(workload.title() + ", until replicated").add(round.replicated());
        }
      }
    }
    if (!workload.preservesDataset()) {
      servers.forEach(RunningServer::invalidateDataset);
    }
    spec.commandLine().getErr().append(report.progress(comparison)).flush();
  }

  private void measureAtRate(Workload workload, List<RunningServer> servers)
      throws IOException, InterruptedException {
    Traffic traffic = workload.traffic();
    if (traffic.pipeline() > 1 || workload.usesTls()) {
      return;
    }
    Comparison peak = report.comparison(workload.title());
    double rate =
        roundOptions.constantRate
            * peak.median(lineup.peerTitles().getFirst(), Sample::requestsPerSecond);
    for (int round = 0; round <= roundOptions.constantRateRounds(); round++) {
      progress.println(round == 0 ? "constant rate: warm-up" : "constant rate: round " + round);
      double seconds =
          Math.min(
              roundOptions.constantSeconds,
              round == 0 ? CONSTANT_RATE_WARMUP_SECONDS : Double.MAX_VALUE);
      for (RunningServer server : servers) {
        KeyDraw keys = workloadOptions.keyDraw(workload, roundOptions.seed + round);
        Histogram micros = Measured.newHistogram();
        new ConstantRate(
                server.plainPort(), traffic.clients(), traffic.form(), traffic.valueBytes(), keys)
            .run((long) (rate * seconds), rate, () -> false, micros::recordValue);
        server.invalidateDataset();
        if (round > 0) {
          report.addAtRate(workload, rate, server.title(), micros);
        }
      }
    }
  }

  private boolean isOverTime() {
    return progress.elapsed().toMinutes() >= roundOptions.minutes;
  }

  private String settings() {
    return format(
        """
        Each ratio is the median of the rounds' ratios, with its quartiles. Higher is better for \
        requests/s, lower for the server's CPU time per request (µs).

        - Peers: %s.
        - Settings: %s; no automatic snapshots or AOF rewrites; stock replicas: %d.
        - Data: %s; 64-byte values unless a row says otherwise.
        - Runs of %s in random order; seed: %d; starts: %d; load by %s.
        - %s.\
        """,
        String.join(", ", lineup.peerTitles()),
        durability.title(),
        replicas,
        workloadOptions.describeKeys(),
        roundOptions.describeRuns(),
        roundOptions.seed,
        roundOptions.starts,
        String.join(", ", generators),
        machine.describe());
  }
}
