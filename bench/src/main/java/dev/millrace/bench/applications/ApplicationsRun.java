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
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Gatherers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code bench/applications} benchmark: its options and main loop. */
@Command(
    name = "bench/applications",
    description = "Compares Millrace with Redis and Valkey under real applications.")
@SuppressWarnings("NullAway.Init") // picocli and readOptions() initialize the fields
public final class ApplicationsRun extends ComparisonCommand {
  /** A rehearsal takes a quarter of a core, and waits while other work uses 60 % of the CPU. */
  private static final int REHEARSALS_PER_CORE = 2;

  /** An application and its servers, which end with the resources. */
  private record Trial(Application application, List<RunningServer> servers, Resources resources) {}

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
    int jvms = (int) lineup.all().stream().filter(lineup::runsMillrace).count();
    int rehearsals = REHEARSALS_PER_CORE * Runtime.getRuntime().availableProcessors();
    int size = Math.max(1, rehearsals / Math.max(1, jvms));
    for (List<Application> group :
        applications.stream().gather(Gatherers.windowFixed(size)).toList()) {
      measure(group);
    }
    if (isComplete()) {
      chart.write(report::chart);
    }
  }

  /**
   * Each application gets new servers, so that none inherits another's memory or compiled code.
   * Those of a group rehearse at the same time, and are then paused until they are needed.
   */
  private void measure(List<Application> group) throws IOException, InterruptedException {
    try (Resources all = new Resources()) {
      List<Trial> trials = new ArrayList<>();
      for (Application application : group) {
        trials.add(prepare(application, all.add(new Resources())));
      }
      for (Trial trial : trials) {
        for (RunningServer server : trial.servers()) {
          server.awaitRehearsal(progress);
          server.process().pause();
        }
      }
      for (Trial trial : trials) {
        try (Resources _ = trial.resources()) {
          measure(trial.application(), trial.servers());
        } catch (IOException e) {
          recordFailure(trial.application().title(), e);
        }
      }
    }
  }

  private Trial prepare(Application application, Resources resources)
      throws IOException, InterruptedException {
    List<RunningServer> servers = new ArrayList<>();
    for (Contender each : lineup.all()) {
      servers.add(start(each, Durability.EVERYSEC.directives(), resources));
      servers.getLast().call("CONFIG SET repl-diskless-sync-delay 0");
    }
    return new Trial(application, servers, resources);
  }

  private void measure(Application application, List<RunningServer> servers)
      throws IOException, InterruptedException {
    String title = application.title();
    for (RunningServer server : servers) {
      server.process().resume();
    }
    try (Driver driver = application.start(progress::println)) {
      Measurement measurement = new Measurement(driver, servers, duration(seconds));
      Report.Row alone = row(title, measurement, duration(warmupSeconds));
      for (RunningServer server : servers) {
        Contender master = server.process().contender();
        server.attachReplica(lineup.replicaProgram(master, lineupOptions.redisServer()), List.of());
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
