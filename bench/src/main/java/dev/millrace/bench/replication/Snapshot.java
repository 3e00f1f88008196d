package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures client latency and memory usage during a BGSAVE under write load.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "snapshot",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Take a snapshot of a server under write load.")
final class Snapshot implements Callable<Integer> {
  private static final long POLL_MILLIS = 20;

  @Option(
      names = "--warm-seconds",
      description = "Seconds of unmeasured warm-up writes, for the JIT compiler.",
      defaultValue = "15")
  private double warmSeconds;

  @Option(names = "--save-seconds", description = "Timeout for a snapshot.", defaultValue = "600")
  private double saveSeconds;

  @Option(
      names = "--large-values",
      description = "Instead of many keys, one large value of each type under writes to it.")
  private boolean largeValues;

  @Option(
      names = "--large-value-megabytes",
      description = "Size of each large value.",
      defaultValue = "500")
  private double largeValueMegabytes;

  @Option(names = "--types", split = ",", description = "Types of large value.")
  private List<LargeValue> types = List.of(LargeValue.values());

  @Mixin private final LoadedDataset dataset = new LoadedDataset();
  @Mixin private final Contest contest;

  Snapshot(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    dataset.check(contest);
    if (largeValues) {
      contest.requirePositive("--large-value-megabytes", largeValueMegabytes);
      measureLargeValues();
      return 0;
    }
    Table table = new Table();
    for (Contender contender : contest.contenders(contest.redis())) {
      measure(contender, table);
    }
    contest.print(
        table.markdown(
            String.format(
                Locale.ROOT,
                "BGSAVE of %,d keys of %d bytes under %,.0f writes/s, after %.0f s"
                    + " undisturbed. Latency is measured from each write's scheduled time.",
                dataset.keys(),
                dataset.valueBytes(),
                dataset.rate(),
                dataset.undisturbedSeconds())));
    return 0;
  }

  private void measure(Contender contender, Table table) throws IOException, InterruptedException {
    try (MeasuredServer server = contest.start(contender);
        PlainClient client = new PlainClient(server.port());
        MemoryWatch memory = new MemoryWatch(server, true)) {
      dataset.fill(contest, server, client);
      double secondsMax = warmSeconds + dataset.undisturbedSeconds() + saveSeconds + 60;
      try (SteadyLoad load = dataset.write(contest, server, secondsMax)) {
        contest.log("%s: writing undisturbed", contender.title());
        Thread.sleep((long) (warmSeconds * 1000));
        load.latencies();
        Thread.sleep((long) (dataset.undisturbedSeconds() * 1000));
        Histogram undisturbed = load.latencies();
        MemoryWatch.Usage before = memory.restart();
        contest.log("%s: taking the snapshot", contender.title());
        Thread.sleep(Contest.SETTLE_MILLIS);
        load.latencies(); // discard latencies that memory sampling may have inflated
        long nanos = save(client);
        Histogram during = load.latencies();
        MemoryWatch.Usage highest = memory.highest();

        table.contender(contender.title());
        table.decimal("duration, s", nanos / 1e9);
        latencies(undisturbed, during, table);
        table.megabytes(
            "growth of its resident memory, MB", highest.residentBytes() - before.residentBytes());
        table.megabytes(
            "combined memory growth of the server and its child, MB",
            highest.combinedBytes() - before.combinedBytes());
        table.megabytes("growth of used_memory, MB", highest.usedBytes() - before.usedBytes());
        table.megabytes("current_cow_peak, MB", highest.copiedBytes());
        table.megabytes("rdb_last_cow_size, MB", client.info("persistence", "rdb_last_cow_size"));
        table.decimal("latest fork, ms", client.info("stats", "latest_fork_usec") / 1000.0);
      }
    }
  }

  private void measureLargeValues() throws IOException, InterruptedException {
    Table table = new Table();
    for (Contender contender : contest.contenders(contest.redis())) {
      table.contender(contender.title());
      for (LargeValue value : types) {
        try (MeasuredServer server = contest.start(contender);
            PlainClient client = new PlainClient(server.port())) {
          if (value.isSupportedBy(client)) {
            contest.log("%s: one %s", contender.title(), value.title());
            measureLargeValue(value, server, client, table);
          }
        }
      }
    }
    contest.print(
        table.markdown(
            String.format(
                Locale.ROOT,
                "BGSAVE of one value of %,.0f MB under %,.0f writes/s to it. A server that lacks a type has no figures for it.",
                largeValueMegabytes,
                dataset.rate())));
  }

  private void measureLargeValue(
      LargeValue value, MeasuredServer server, PlainClient client, Table table)
      throws IOException, InterruptedException {
    long elements =
        Math.max(2, (long) (largeValueMegabytes * Contest.MEGABYTE / LargeValue.ELEMENT_BYTES));
    value.fill(client, elements);
    try (LargeValueWriter writer =
        new LargeValueWriter(server.port(), value, elements, dataset.rate())) {
      Thread.sleep((long) (warmSeconds * 1000));
      server.facts().resetResidentPeak();
      long before = server.facts().residentBytes();
      writer.takeLongestMillis();
      long nanos = save(client);
      Thread.sleep(Contest.SETTLE_MILLIS);
      // Redis forks to take a snapshot. Pages duplicated by copy-on-write use extra memory, but do
      // not increase the parent's RSS, so add them separately.
      long growth =
          server.facts().residentPeakBytes()
              - before
              + client.info("persistence", "rdb_last_cow_size");
      table.decimal(value.title() + ": longest wait, ms", writer.takeLongestMillis());
      table.megabytes(value.title() + ": memory growth, MB", growth);
      table.decimal(value.title() + ": memory growth, %", 100.0 * growth / before);
      table.decimal(value.title() + ": duration, s", nanos / 1e9);
    }
  }

  private static void latencies(Histogram undisturbed, Histogram during, Table table) {
    for (double percentile : List.of(50.0, 99.0, 99.9, 100.0)) {
      String name =
          percentile == 100 ? "longest" : "p" + (percentile == 99.9 ? "99.9" : (int) percentile);
      table.decimal(
          name + " undisturbed, ms", undisturbed.getValueAtPercentile(percentile) / 1000.0);
      table.decimal(
          name + " during the snapshot, ms", during.getValueAtPercentile(percentile) / 1000.0);
    }
  }

  /** Takes a snapshot; returns how long that took. */
  @SuppressWarnings("BusyWait") // INFO can only be polled
  private long save(PlainClient client) throws IOException, InterruptedException {
    long savesBefore = client.info("persistence", "rdb_saves");
    long start = System.nanoTime();
    client.call("BGSAVE");
    while (true) {
      Map<String, String> seen = client.info("persistence");
      // rdb_saves increases when a snapshot starts, so also check that the snapshot has ended.
      if (PlainClient.number(seen, "rdb_saves") > savesBefore
          && PlainClient.number(seen, "rdb_bgsave_in_progress") == 0) {
        if (!"ok".equals(seen.get("rdb_last_bgsave_status"))) {
          throw new IOException("the snapshot failed");
        }
        return System.nanoTime() - start;
      }
      if (System.nanoTime() - start > Contest.nanos(saveSeconds)) {
        throw new IOException("the snapshot did not finish within " + saveSeconds + " s");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }
}
