package dev.millrace.bench.applications;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.ChartFile;
import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.MachineOptions;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code bench/applications} benchmark: its options and main loop. */
@Command(
    name = "bench/applications",
    description = "Compares Millrace with Redis and Valkey under real applications.")
@SuppressWarnings("NullAway.Init") // picocli and readOptions() initialize the fields
public final class ApplicationsRun extends ComparisonCommand {
  @Option(names = "--only", split = ",", paramLabel = "NAME", description = "The applications.")
  private List<Application> applications = List.of(Application.values());

  @Option(names = "--rounds", description = "Turns of each server, alone and with a replica.")
  private int rounds = 3;

  @Option(names = "--seconds", description = "The length of a turn.")
  private double seconds = 1;

  @Option(names = "--warmup-seconds", description = "A JVM's warm-up with each application.")
  private double warmupSeconds = 45;

  @Option(names = "--replica-warmup-seconds", description = "Its further warm-up with the replica.")
  private double replicaWarmupSeconds = 5;

  @Mixin private ChartFile chart;

  private Report report;

  @Override
  protected String report() {
    return method() + report.markdown();
  }

  @Override
  protected void readOptions() {
    require(rounds >= 1, "--rounds must be at least 1");
    require(
        seconds >= 0 && warmupSeconds >= 0 && replicaWarmupSeconds >= 0,
        "a time must not be negative");
    require(!isGiven("--clusters"), "--clusters: the applications need standalone servers");
    require(!lineup.ratedTitles().isEmpty(), "a comparison needs at least two servers");
    report = new Report(lineup);
  }

  private String method() {
    return format(
        "%s; %s.\nMedians and quartiles of %d rounds of %s s, after a warm-up of %s s and of %s s with the replica.\n",
        new MachineOptions().describe(),
        Durability.EVERYSEC.title(),
        rounds,
        seconds,
        warmupSeconds,
        replicaWarmupSeconds);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    for (Application application : applications) {
      try {
        measure(application);
      } catch (IOException e) {
        recordFailure(application.title(), e);
      }
    }
    if (isComplete()) {
      chart.write(report::chart);
    }
  }

  /** Uses new servers, so that no application inherits another's memory or compiled code. */
  private void measure(Application application) throws IOException, InterruptedException {
    String title = application.title();
    try (Resources resources = new Resources();
        Driver driver = application.start(progress::println)) {
      Map<Contender, RunningServer> servers = new LinkedHashMap<>();
      for (Contender each : lineup.all()) {
        RunningServer server = start(each, Durability.EVERYSEC.directives(), resources);
        server.call("CONFIG SET repl-diskless-sync-delay 0");
        server.awaitRehearsal(progress);
        servers.put(each, server);
      }
      Measurement measurement =
          new Measurement(driver, List.copyOf(servers.values()), duration(seconds));
      Report.Row alone = row(title, measurement, duration(warmupSeconds));
      for (Map.Entry<Contender, RunningServer> each : servers.entrySet()) {
        String program = lineup.replicaProgram(each.getKey(), lineupOptions.redisServer());
        each.getValue().attachReplica(program, List.of());
      }
      report.add(
          alone, row(title + ", with a replica", measurement, duration(replicaWarmupSeconds)));
    }
  }

  private Report.Row row(String title, Measurement measurement, Duration warmup)
      throws IOException, InterruptedException {
    progress.println(title + ": warming up for " + warmup.toSeconds() + " s");
    measurement.warmUp(warmup);
    progress.println(title + ": measuring");
    Report.Row row = measurement.measure(title, lineup.peerTitles(), rounds);
    for (String server : lineup.ratedTitles()) {
      progress.println(
          format(
              "  %s / best peer: CPU time %.2f, throughput %.2f",
              server,
              row.comparison().ratioToBestPeer(server, Figure.CPU_TIME).median(),
              row.comparison().ratioToBestPeer(server, Figure.THROUGHPUT).median()));
    }
    return row;
  }

  private static Duration duration(double seconds) {
    return Duration.ofMillis(Math.round(seconds * 1000));
  }
}
