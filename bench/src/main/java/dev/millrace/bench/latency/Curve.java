package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.servers.Time.nanos;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Figure;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures latency and CPU time at several loads. All servers are up at once and take turns. */
@Command(
    name = "bench/latency",
    description = "Compare latency and CPU time with Redis and Valkey at loads below saturation.",
    footer = "%nFor a write peak with AOF rewrites and a replica, see bench/latency peak --help.")
@SuppressWarnings("NullAway.Init") // picocli initializes the mixin
final class Curve extends LatencyCommand {
  private static final Traffic TRAFFIC =
      new Traffic(Form.MIX, CONNECTIONS, 1, 64, Traffic.Security.PLAIN);

  /**
   * The request rate during warm-up. It is low enough that the server handles requests one at a
   * time, and high enough that the JIT soon compiles the code for that case.
   */
  private static final double WARMUP_PER_SECOND = 15_000;

  /** Each load level has its own warm-up, which lasts a fifth as long as the initial one. */
  private static final int LATER_WARMUP_DIVISOR = 5;

  /** A run that measures maximum throughput lasts a third as long as a normal run. */
  private static final int SATURATION_DIVISOR = 3;

  @Option(
      names = "--loads",
      split = ",",
      description =
          "Each is idle, a number of requests per second, or a percentage of the best peer's"
              + " throughput in a closed loop.")
  private List<String> loads = List.of("idle", "1000", "15%", "45%", "80%");

  @Option(names = "--rounds", description = "Rounds at each load.")
  private int rounds = 7;

  @Option(names = "--seconds", description = "Length of a server's turn in a round.")
  private double seconds = 2;

  @Option(names = "--keys", description = "Number of keys.")
  private int keys = 100_000;

  private final List<Point> points = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private List<Level> levels = List.of();

  @Override
  protected void readOptions() {
    super.readOptions();
    require(rounds >= 1, "--rounds must be at least 1");
    require(seconds >= 0.01, "--seconds must be at least 0.01");
    require(keys >= 1, "--keys must be at least 1");
    levels = loads.stream().map(Level::parse).toList();
  }

  @Override
  void measure(LoadGenerator generator) throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      List<Entrant> entrants = new ArrayList<>();
      for (Contender contender : lineup.all()) {
        entrants.add(startEntrant(contender, List.of(), generator, TRAFFIC, keys, resources));
      }
      notePersistence(entrants);
      for (Entrant entrant : entrants) {
        entrant.server.awaitRehearsal(progress);
      }
      for (Entrant entrant : entrants) {
        progress.println("warming up " + entrant.title());
        entrant.warmUp(warmupNanos());
        entrant.warmUpAtRate(warmupNanos(), WARMUP_PER_SECOND);
      }
      startBusyLoop(resources);
      SplittableRandom random = new SplittableRandom(seed);
      UndisturbedRounds<Entrant> turns = new UndisturbedRounds<>(entrants, random.split());
      boolean needsMaximum = levels.stream().anyMatch(each -> each.unit() == Level.Unit.PERCENT);
      double maximum = needsMaximum ? peerMaximum(entrants, turns) : 0;
      for (Level level : levels) {
        points.add(measure(level, maximum, entrants, turns, random));
      }
      notes.add(turns.describe());
    }
  }

  private void notePersistence(List<Entrant> entrants) throws IOException {
    List<String> with = new ArrayList<>();
    List<String> without = new ArrayList<>();
    for (Entrant entrant : entrants) {
      boolean hasAof = entrant.admin.info("persistence", "aof_enabled") == 1;
      (hasAof ? with : without).add(entrant.title());
    }
    notes.add(
        format(
            "Every server has its default settings%s. With an AOF: %s. Without one: %s.",
            lineupOptions.describeDirectives(), listed(with), listed(without)));
  }

  private static String listed(List<String> titles) {
    return titles.isEmpty() ? "none" : String.join(", ", titles);
  }

  private double peerMaximum(List<Entrant> entrants, UndisturbedRounds<Entrant> turns)
      throws IOException, InterruptedException {
    progress.println("measuring the peers' maximum");
    List<Entrant> peers =
        entrants.stream().filter(each -> lineup.peerTitles().contains(each.title())).toList();
    Comparison saturated = new Comparison("closed loop", lineup.peerTitles());
    while (saturated.rounds() < rounds) {
      saturated.add(
          turns.runRound(peers, peer -> peer.saturate(nanos(seconds) / SATURATION_DIVISOR)));
    }
    String best = saturated.bestPeer(Figure.THROUGHPUT);
    double maximum = saturated.median(best, Figure.THROUGHPUT::of);
    notes.add(
        format(
            "100 %% is %,.0f requests/s, the throughput of %s in a closed loop.", maximum, best));
    return maximum;
  }

  private Point measure(
      Level level,
      double maximum,
      List<Entrant> entrants,
      UndisturbedRounds<Entrant> turns,
      SplittableRandom random)
      throws IOException, InterruptedException {
    double perSecond = level.perSecond(maximum);
    Comparison comparison = new Comparison(level.title(maximum), lineup.peerTitles());
    progress.println("measuring " + comparison.title());
    if (!level.isIdle()) {
      for (Entrant entrant : entrants) {
        entrant.warmUpAtRate(warmupNanos() / LATER_WARMUP_DIVISOR, perSecond);
      }
    }
    while (comparison.rounds() < rounds) {
      int arrivals = random.nextInt();
      comparison.add(
          turns.runRound(entrants, each -> each.atRate(nanos(seconds), perSecond, arrivals)));
    }
    Point point = new Point(level, maximum, comparison);
    new LatencyTables(lineup, List.of(point)).summary().forEach(progress::println);
    return point;
  }

  @Override
  protected String report() {
    StringBuilder text =
        new StringBuilder(
            format(
                """
                ## Latency and CPU time at a given load

                Latency is counted from each request's scheduled time. Each figure is the median of \
                the rounds; each ratio is the median of the rounds' ratios, with its quartiles. \
                Lower is better.

                - An open loop with Poisson arrivals on %d connections: four GETs per SET, %,d keys, \
                %d-byte values.
                - Rounds: %d, with a turn of %s s for each server, in random order.
                """,
                CONNECTIONS, keys, TRAFFIC.valueBytes(), rounds, seconds));
    notes.forEach(note -> text.append("- ").append(note).append('\n'));
    return text + describeConditions() + new LatencyTables(lineup, points).markdown();
  }
}
