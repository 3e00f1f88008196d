package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.Reports;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ConstantRate;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleBinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures a write peak that lasts, on a master and a replica with their default settings.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "sustained",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Compare the writes of each second in a long peak, with rewrites and a replica.")
final class SustainedPeak extends ReplicaComparison {

  private static final int WRITERS = 2;
  private static final int PIPELINE = 200;
  private static final int READS_PER_SECOND = 500;
  private static final int WARM_UP_PAUSE_MILLIS = 5;

  @Option(names = "--keys", description = "Number of keys.")
  private int keys = 2_000_000;

  @Option(names = "--value-bytes", description = "Size of a value.")
  private int valueBytes = 100;

  @Option(names = "--seconds", description = "Minimum length of the peak.")
  private int seconds = 60;

  @Option(names = "--rewrites", description = "It lasts until the first server has made so many.")
  private int rewrites = 2;

  @Option(
      names = "--warmup-seconds",
      description = "Light writes before the peak, except on peers.")
  private int warmUpSeconds = 20;

  @Option(names = "--rounds", description = "Runs of each server, in turn.")
  private int rounds = 3;

  @Option(
      names = "--rare-rounds",
      description =
          "Rounds in which the peers also run with rewrites as rare as the first server's.")
  private int rareRounds = 1;

  @Option(names = "--chart", description = "Write each server's median run to this SVG file.")
  private @Nullable Path chart;

  private final SequencedMap<String, List<PeakRun>> runs = new LinkedHashMap<>();

  SustainedPeak(Contender millrace) {
    super(millrace);
  }

  @Override
  protected void readOptions() {
    requirePositive("--keys", "--value-bytes", "--seconds", "--rounds");
    Reports.requireDirectoryOf("--chart", chart);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {

    try (LoadGenerator generator = new LoadGenerator("cc", LoadGenerator.Io.IO_URING, false)) {
      for (int round = 0; round < rounds; round++) {
        PeakRun first = measure(lineup.all().getFirst(), generator, seconds, rewrites);
        List<Contender> rest = new ArrayList<>(lineup.all().stream().skip(1).toList());
        if (round < rareRounds) {
          lineup.peers().forEach(peer -> rest.add(withRareRewrites(peer, first)));
        }
        for (Contender each : rest) {
          PeakRun _ = measure(each, generator, first.writes().size(), 0);
        }
      }
    }
    fillTable();
  }

  @Override
  protected void save(String markdown) throws IOException {
    if (chart != null && isComplete()) {
      Files.writeString(chart, RateChart.svg(medianRuns()));
    }
  }

  /** The save points go too, because Millrace does not use them while it has an AOF. */
  private static Contender withRareRewrites(Contender peer, PeakRun like) {
    return peer.with(
        peer.title() + ", rare rewrites",
        List.of("--auto-aof-rewrite-min-size", Long.toString(like.aofBytesMax()), "--save", ""));
  }

  private PeakRun measure(Contender contender, LoadGenerator generator, int length, int rewritesMin)
      throws IOException, InterruptedException {
    KeyDraw draw = KeyDraw.uniform(keys, new SplittableRandom(1));
    Traffic sets = new Traffic(Form.SET, WRITERS, PIPELINE, valueBytes, Traffic.Security.PLAIN);
    try (Resources resources = new Resources()) {
      RunningServer master = start(contender, List.of("--appendonly", "yes"), resources);
      int port = master.plainPort();
      MeasuredServer server = master.startEmpty();
      try (Replica replica = master.attach(server);
          Load writer = generator.connect(port, sets, generator.drawKeys(keys, draw))) {
        generator.fill(port, keys, valueBytes);
        ConstantRate gets = new ConstantRate(port, 1, Form.GET, valueBytes, draw);
        try (SteadyLoad reader = new SteadyLoad(gets, READS_PER_SECOND, Integer.MAX_VALUE)) {
          warmUp(writer, lineup.runsPeer(contender) ? 0 : warmUpSeconds);
          master.awaitCaughtUp(replica);
          var _ = reader.latencies();
          PeakRun run = PeakRun.measure(master, replica, writer, reader, length, rewritesMin);
          master.requireSameKeyCount(server);
          progress.println(
              "thousands per second: " + run.writes().stream().map(n -> n / 1000).toList());
          runs.computeIfAbsent(contender.title(), _ -> new ArrayList<>()).add(run);
          return run;
        }
      }
    }
  }

  private static void warmUp(Load writer, int length) throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(length)) {
      writer.run(Long.MAX_VALUE, WRITERS * PIPELINE);
      Thread.sleep(WARM_UP_PAUSE_MILLIS);
    }
  }

  private void fillTable() {
    runs.forEach((title, own) -> {
      table.contender(title);
      table.count("runs", own.size());
      table.count("seconds", (long) median(own, run -> run.writes().size()));
      table.count("writes/s", (long) median(own, PeakRun::writesPerSecond));
      table.count("in the median second", (long) median(own, PeakRun::medianSecond));
      table.count("in the worst second", (long) median(own, PeakRun::worstSecond));
      table.decimal("reads: p50, ms", median(own, run -> run.readMillis(50)));
      table.decimal("reads: p99, ms", median(own, run -> run.readMillis(99)));
      table.decimal("reads: longest, ms", median(own, run -> run.readMillis(100)));
      table.count("rewrites", (long) median(own, run -> (double) run.rewrites()));
      table.count("full syncs in all runs", own.stream().mapToLong(PeakRun::fullSyncs).sum());
      table.decimal("replica caught up after, s", median(own, run -> run.catchUpNanos() / 1e9));
      table.megabytes(
          "the master's files at most, MB",
          own.stream().mapToLong(PeakRun::diskBytesMax).max().orElseThrow());
      table.decimal(
          "CPU time taken by the hypervisor (steal), %", median(own, PeakRun::stealPercent));
      if (lineup.ratedTitles().contains(title)) {
        table.decimal("ratio: writes/s", ratio(own, PeakRun::writesPerSecond, Math::max));
        table.decimal("ratio: worst second", ratio(own, PeakRun::worstSecond, Math::max));
        table.decimal("ratio: p99 of reads", ratio(own, run -> run.readMillis(99), Math::min));
      }
    });
  }

  @Override
  protected String report() {
    return table.markdown(
        Markdown.format(
            "A sustained peak on %,d keys of %,d bytes; medians of the runs. Ratios are to the"
                + " better peer of the same round, with its default settings.",
            keys, valueBytes));
  }

  private static double median(List<PeakRun> all, ToDoubleFunction<PeakRun> figure) {
    return Quartiles.of(all.stream().mapToDouble(figure)).median();
  }

  private double ratio(
      List<PeakRun> own, ToDoubleFunction<PeakRun> figure, DoubleBinaryOperator better) {
    return Quartiles.of(
            IntStream.range(0, rounds)
                .mapToDouble(round ->
                    figure.applyAsDouble(own.get(round))
                        / lineup.peerTitles().stream()
                            .mapToDouble(peer -> figure.applyAsDouble(runsOf(peer).get(round)))
                            .reduce(better)
                            .orElseThrow()))
        .median();
  }

  private SequencedMap<String, List<Long>> medianRuns() {
    SequencedMap<String, List<Long>> lines = new LinkedHashMap<>();
    for (String title : Lineup.titles(lineup.all())) {
      List<PeakRun> sorted =
          runsOf(title).stream()
              .sorted(Comparator.comparingDouble(PeakRun::writesPerSecond))
              .toList();
      lines.put(title, sorted.get(rounds / 2).writes());
    }
    return lines;
  }

  private List<PeakRun> runsOf(String title) {
    return Objects.requireNonNull(runs.get(title));
  }
}
