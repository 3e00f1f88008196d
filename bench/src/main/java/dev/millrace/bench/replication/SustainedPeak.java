package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.ChartFile;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ConstantRate;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.PreparedRequests;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.replication.PeakLoad.Application;
import dev.millrace.bench.replication.PeakLoad.Overwrites;
import dev.millrace.bench.replication.PeakMeter.Schedule;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures write peaks that last, on a master and a replica with their default settings.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "sustained",
    description = "Compare write peaks as applications make them, with an AOF and a replica.")
@SuppressWarnings("NullAway.Init") // readOptions() creates the results
final class SustainedPeak extends ReplicaComparison {

  private static final int READS_PER_SECOND = 500;

  @Option(names = "--only", split = ",", description = "The loads.")
  private List<PeakLoad> loads = List.of(PeakLoad.values());

  @Option(names = "--keys", description = "Number of keys in the loads plain and unpipelined.")
  private int keys = 2_000_000;

  @Option(names = "--value-bytes", description = "Size of their values.")
  private int valueBytes = 100;

  @Option(names = "--seconds", description = "Minimum length of the peak.")
  private int seconds = 20;

  @Option(names = "--rewrites", description = "It lasts until the first server has made so many.")
  private int rewrites;

  @Option(
      names = "--warmup-seconds",
      description = "The same load before the peak, on all servers; none with --calm-seconds.")
  private int warmUpSeconds = 40;

  @Mixin private CalmLoad calm = new CalmLoad();

  @Option(
      names = "--rewrite-second",
      description = "Send the master BGREWRITEAOF in this second of the peak; 0: in none.")
  private int rewriteSecond;

  @Option(names = "--rounds", description = "Runs of each load on each server, in turn.")
  private int rounds = 3;

  @Option(
      names = "--rare-rounds",
      description = "Rounds in which the first peer also runs with auto-aof-rewrite-min-size 1gb.")
  private int rareRounds;

  @Mixin private ChartFile chart;

  private PeakResults results;

  /** Connects a load's clients to a new master. */
  private interface Writers {
    Load connect(int port) throws IOException, InterruptedException;
  }

  @Override
  protected void readOptions() {
    requirePositive("--keys", "--value-bytes", "--seconds", "--rounds", "--calm-rate");
    require(
        rewriteSecond >= 0 && rewriteSecond <= seconds,
        "--rewrite-second must be between 0 and --seconds");
    if (calm.seconds() > 0) {
      require(
          warmUpSeconds == 0 || !isGiven("--warmup-seconds"),
          "--calm-seconds replaces --warmup-seconds");
      warmUpSeconds = 0;
    }
    results = new PeakResults(lineup);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    progress.println(PeakTables.head("round"));
    for (PeakLoad load : loads) {
      switch (load.writes) {
        case Application application -> measureApplication(load, application);
        case Overwrites overwrites -> measureOverwrites(load, overwrites);
      }
    }
    if (!results.comparedLoads().isEmpty()) {
      chart.write(new PeakTables(results)::chart);
    }
  }

  private void measureApplication(PeakLoad load, Application application)
      throws InterruptedException {
    try (PreparedRequests requests = application.prepare()) {
      measureRounds(load, requests::connect);
    }
  }

  private void measureOverwrites(PeakLoad load, Overwrites overwrites)
      throws IOException, InterruptedException {
    Traffic sets =
        new Traffic(
            Form.SET,
            overwrites.clients(),
            overwrites.pipeline(),
            valueBytes,
            Traffic.Security.PLAIN);
    try (LoadGenerator generator = new LoadGenerator("cc", LoadGenerator.Io.IO_URING, false)) {
      Path drawn = generator.drawKeys(keys, KeyDraw.uniform(keys, new SplittableRandom(1)));
      measureRounds(
          load,
          port -> {
            generator.fill(port, keys, valueBytes);
            return generator.connect(port, sets, drawn);
          });
    }
  }

  private void measureRounds(PeakLoad load, Writers writers) throws InterruptedException {
    for (int round = 1; round <= rounds; round++) {
      Schedule asked = new Schedule(warmUpSeconds, seconds, rewrites, rewriteSecond);
      Optional<PeakRun> first = tryRun(load, writers, lineup.all().getFirst(), round, asked);
      List<Contender> rest = new ArrayList<>(lineup.all().stream().skip(1).toList());
      if (round <= rareRounds && !lineup.peers().isEmpty()) {
        rest.add(withRareRewrites(lineup.peers().getFirst()));
      }
      int lasted = first.map(run -> (int) run.get(PeakFigure.SECONDS)).orElse(seconds);
      Schedule asLong = new Schedule(warmUpSeconds, lasted, 0, rewriteSecond);
      for (Contender each : rest) {
        var _ = tryRun(load, writers, each, round, asLong);
      }
    }
  }

  /** Records and prints a run or its failure, which does not end the others. */
  private Optional<PeakRun> tryRun(
      PeakLoad load, Writers writers, Contender contender, int round, Schedule schedule)
      throws InterruptedException {
    try {
      PeakRun run = run(load, writers, contender, schedule);
      results.add(load, contender.title(), run);
      progress.println(PeakTables.row(load, contender.title(), round, run));
      progress.println(
          "thousands per second, with the warm-up: "
              + run.operations().stream().map(n -> n / 1000).toList());
      return Optional.of(run);
    } catch (IOException e) {
      recordFailure(load + " on " + contender.title(), e);
      return Optional.empty();
    }
  }

  private PeakRun run(PeakLoad load, Writers writers, Contender contender, Schedule schedule)
      throws IOException, InterruptedException {
    List<String> settings = new ArrayList<>(List.of("--appendonly", "yes"));
    settings.addAll(load.directives(0));
    try (Resources resources = new Resources()) {
      RunningServer master = startOnVolume(contender, settings, resources);
      MeasuredServer server = master.startEmpty();
      load.setUp(master.client());
      KeyDraw draw = KeyDraw.uniform(keys, new SplittableRandom(2));
      ConstantRate gets = new ConstantRate(master.plainPort(), 1, Form.GET, valueBytes, draw);
      try (Replica replica = master.attach(server);
          Load writer = writers.connect(master.plainPort());
          SteadyLoad reader = new SteadyLoad(gets, READS_PER_SECOND)) {
        calm.run(writer, lineup.runsPeer(contender) ? calm.peerSeconds() : calm.seconds());
        PeakRun run = new PeakMeter(master, replica, writer, reader).measure(schedule);
        // An application's keys may go on expiring.
        if (!load.isApplication()) {
          master.requireSameKeyCount(server);
        }
        return run;
      }
    }
  }

  @Override
  protected String report() {
    return Markdown.format(
            "Peaks of new servers after %s%s; plain and unpipelined have %,d keys of %,d bytes."
                + " Figures are medians, but full syncs and files cover all runs. A run with more"
                + " than %d %% of steal is disturbed, and counts only if there is no other.\n",
            calm.seconds() > 0 ? calm.describe() : warmUpSeconds + " s of warm-up",
            rewriteSecond > 0 ? ", with a BGREWRITEAOF in second " + rewriteSecond : "",
            keys,
            valueBytes,
            PeakRun.STEAL_PERCENT_MAX)
        + new PeakTables(results).markdown();
  }
}
