package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.servers.Time.nanos;

import dev.millrace.bench.comparison.Comparison;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Saves;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures a write peak with the AOF, automatic rewrites, save points and a replica all enabled.
 * The servers run one after the other.
 */
@Command(
    name = "bench/latency peak",
    description =
        "Compare latency, CPU time and disk writes in a write peak, with AOF rewrites,"
            + " save points and a replica.")
final class Peak extends LatencyCommand {
  /**
   * Counts a server's background work and disk writes. Holds either the totals so far, or the
   * difference between two readings.
   */
  private record Work(
      long rewrites, long snapshots, long fullSyncs, long diskBytes, long cancelledBytes) {
    static Work of(Entrant entrant) throws IOException, InterruptedException {
      Saves saves = entrant.awaitNoSave();
      return new Work(
          saves.rewrites(),
          saves.snapshots(),
          entrant.admin.info("stats", "sync_full"),
          entrant.process.diskWriteBytes(),
          entrant.process.cancelledWriteBytes());
    }

    Work since(Work earlier) {
      return new Work(
          rewrites - earlier.rewrites,
          snapshots - earlier.snapshots,
          fullSyncs - earlier.fullSyncs,
          diskBytes - earlier.diskBytes,
          cancelledBytes - earlier.cancelledBytes);
    }
  }

  private record Result(String title, Sample sample, Work work) {
    double perClientByte(long bytes) {
      return (double) bytes / sample.run().requests() / REQUEST_BYTES;
    }

    double amplification() {
      return perClientByte(work.diskBytes);
    }
  }

  private static final Traffic TRAFFIC =
      new Traffic(Form.SET, CONNECTIONS, 1, 500, Traffic.Security.PLAIN);

  private static final int REQUEST_BYTES =
      PlainClient.command("SET", "key:000000000000", "x".repeat(TRAFFIC.valueBytes())).length();

  @Option(names = "--rate", description = "SETs per second.")
  private int perSecond = 30_000;

  @Option(
      names = "--seconds",
      description = "Length of the peak. Redis's first save point is due after 60 s.")
  private double seconds = 75;

  @Option(
      names = "--keys",
      description = "Number of keys. A rewrite is due after about as many SETs.")
  private int keys = 400_000;

  @Option(names = "--rewrites", description = "Fail if a server has made fewer AOF rewrites.")
  private int rewritesMin = 3;

  private final List<Result> results = new ArrayList<>();

  @Override
  protected void readOptions() {
    super.readOptions();
    require(perSecond >= 1, "--rate must be at least 1");
    require(seconds >= 0.01, "--seconds must be at least 0.01");
    require(keys >= 1, "--keys must be at least 1");
  }

  @Override
  void measure(LoadGenerator generator) throws IOException, InterruptedException {
    List<Contender> order = new ArrayList<>(lineup.all());
    Collections.shuffle(order, new SplittableRandom(seed));
    for (Contender contender : order) {
      results.add(measure(contender, generator));
    }
    for (Result result : results) {
      if (result.work.rewrites < rewritesMin) {
        throw new IOException(
            format(
                "%s made %d AOF rewrites, not %d; raise --seconds or lower --keys",
                result.title, result.work.rewrites, rewritesMin));
      }
    }
  }

  private Result measure(Contender contender, LoadGenerator generator)
      throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      Entrant entrant =
          startEntrant(contender, settings(contender), generator, TRAFFIC, keys, resources);
      String replica = lineup.replicaProgram(contender, lineupOptions.redisServer());
      entrant.server.attachReplica(replica, machine.serverPrefix());
      entrant.server.awaitReplicas();
      entrant.warmUpAtRate(warmupNanos(), perSecond);
      // Rewrite the AOF first, so that every server starts from the same state regardless of its
      // warm-up.
      entrant.awaitNoSave();
      entrant.admin.call("BGREWRITEAOF");
      entrant.server.awaitReplicas();
      Work before = Work.of(entrant);
      startBusyLoop(resources);
      progress.println("measuring " + contender.title());
      Sample sample = entrant.atRateFromNow(nanos(seconds), perSecond, Long.hashCode(seed));
      Work work = Work.of(entrant).since(before);
      entrant.server.awaitReplicas();
      return new Result(contender.title(), sample, work);
    }
  }

  /** Millrace would postpone the rewrites that this measures. Other servers lack the directive. */
  private List<String> settings(Contender contender) {
    return lineup.runsMillrace(contender)
        ? List.of("--appendonly", "yes", "--auto-aof-rewrite-postpone", "no")
        : List.of("--appendonly", "yes");
  }

  @Override
  protected String report() {
    String head =
        format(
            """
            ## A write peak with AOF rewrites and a replica

            Latency is counted from each request's scheduled time. CPU time and disk writes include \
            the server's forks, but not the replica. Lower is better.

            - An open loop with Poisson arrivals on %d connections: %,d SETs per second for %s s, \
            %,d keys, incompressible %d-byte values.
            - One server after the other, with `appendonly yes`, on Millrace \
            `auto-aof-rewrite-postpone no`, and otherwise its default settings%s.
            - Each peak begins with a new base. The server starts all rewrites and snapshots during \
            the peak by itself; one that is running at the end counts in full.
            - A peer's replica is the peer's own program; the others' is `%s`. It has no persistence.
            """,
            CONNECTIONS,
            perSecond,
            seconds,
            keys,
            TRAFFIC.valueBytes(),
            lineupOptions.describeDirectives(),
            lineupOptions.redisServer());
    return head + describeConditions() + (results.isEmpty() ? "" : tables());
  }

  /** Renders the result tables. After a failure, they cover only the servers that were measured. */
  private String tables() {
    Map<String, Sample> round = new HashMap<>();
    results.forEach(result -> round.put(result.title, result.sample));
    Lineup measured = lineup.only(round.keySet());
    Level level = new Level(perSecond, Level.Unit.PER_SECOND);
    Comparison comparison = new Comparison(level.title(0), measured.peerTitles());
    comparison.add(round);
    return new LatencyTables(measured, List.of(new Point(level, 0, comparison))).markdown()
        + diskTable(measured);
  }

  private String diskTable(Lineup measured) {
    List<String> titles = measured.titles();
    double best =
        results.stream()
            .filter(result -> measured.peerTitles().contains(result.title))
            .mapToDouble(Result::amplification)
            .min()
            .orElseThrow();
    return Markdown.table(
        "Saves and disk writes",
        "server | rewrites | snapshots | full syncs | disk bytes per client byte"
            + " | ratio to the best peer | of those bytes, deleted before write-back",
        results.stream()
            .sorted(Comparator.comparingInt(result -> titles.indexOf(result.title)))
            .map(result -> diskRow(result, best))
            .toList());
  }

  private static String diskRow(Result result, double best) {
    Work work = result.work;
    String saves =
        format("%s | %d | %d | %d | ", result.title, work.rewrites, work.snapshots, work.fullSyncs);
    if (best == 0) {
      return saves + "not counted on this file system | | ";
    }
    return saves
        + format(
            "%.2f | **%.2f** | %.2f",
            result.amplification(),
            result.amplification() / best,
            result.perClientByte(work.cancelledBytes));
  }
}
