package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Percentile;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.PacedClients;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Saves;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures client latency and memory usage during a BGSAVE under write load.
 *
 * <p>Owned by: the main thread.
 */
@Command(name = "snapshot", description = "Take a snapshot of a server under write load.")
final class Snapshot extends ReplicationCommand {
  private static final int POLL_MILLIS = 20;

  @Option(names = "--warm-seconds", description = "Unmeasured writes, for the JIT compiler.")
  private double warmSeconds = 15;

  @Option(names = "--save-seconds", description = "Timeout for a snapshot.")
  private double saveSeconds = 600;

  @Option(names = "--large-values", description = "Instead of many keys, one value of each type.")
  private boolean largeValues;

  @Option(names = "--large-value-megabytes", description = "Size of each large value.")
  private double largeValueMegabytes = 500;

  @Option(names = "--types", split = ",", description = "Types of large value.")
  private List<LargeValue> types = List.of(LargeValue.values());

  @Mixin private final LoadedDataset dataset = new LoadedDataset();

  Snapshot() {
    super("millrace", "redis7");
  }

  @Override
  protected void readOptions() {
    requirePositive("--large-value-megabytes");
    requirePositive(LoadedDataset.OPTIONS);
  }

  @Override
  protected String report() {
    String large =
        "BGSAVE of one value of %,.0f MB under %,.0f writes/s to it. A server that lacks a type has no figures for it.";
    String many =
        "BGSAVE of %,d keys of %d bytes under %,.0f writes/s, after %.0f s undisturbed. Latency is measured from each write's scheduled time.";
    return table.markdown(
        largeValues
            ? format(large, largeValueMegabytes, dataset.rate)
            : format(
                many,
                dataset.keys(),
                dataset.valueBytes,
                dataset.rate,
                dataset.undisturbedSeconds));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    inTurn(lineup.all(), largeValues ? this::measureLargeValues : this::measureKeys);
  }

  private void measureKeys(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    RunningServer server = start(contender, BENCHMARK_SETTINGS, resources);
    PlainClient client = server.client();
    fill(server, dataset.keys(), dataset.valueBytes);
    try (MemoryWatch memory = new MemoryWatch(server.process(), true);
        SteadyLoad load = dataset.write(server, connections)) {
      Histogram undisturbed = dataset.baseline(load, warmSeconds);
      memory.restart();
      progress.println("taking the snapshot");
      Time.settle();
      load.latencies(); // discard latencies that memory sampling may have inflated
      Figures figures = new Figures().put("duration, s", save(client), 2);
      Percentile.compare(undisturbed, "the snapshot", load.latencies(), figures);
      table.put(figures.putAll("", memory.growth()));
      table.megabytes("rdb_last_cow_size, MB", client.info("persistence", "rdb_last_cow_size"));
      table.decimal("latest fork, ms", client.info("stats", "latest_fork_usec") / 1000.0);
    }
  }

  private void measureLargeValues(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    for (LargeValue value : types) {
      try (resources) {
        RunningServer server = start(contender, BENCHMARK_SETTINGS, resources);
        if (value.isSupportedBy(server.client())) {
          measure(value, server);
        }
      }
    }
  }

  private void measure(LargeValue value, RunningServer server)
      throws IOException, InterruptedException {
    progress.println("one " + value.title());
    long elements = Math.max(2, (long) (largeValueMegabytes * 1e6 / LargeValue.ELEMENT_BYTES));
    value.fill(server.client(), elements);
    ProcessFacts process = server.facts();
    try (PlainClient client = new PlainClient(server.plainPort())) {
      Writer writer = new Writer(client, value, elements);
      try (PacedClients load = new PacedClients(List.of(writer), dataset.rate)) {
        Time.sleep(warmSeconds);
        process.resetResidentPeak();
        long before = process.residentBytes();
        writer.longestNanos.set(0);
        double seconds = save(server.client());
        Time.settle();
        // Pages that copy-on-write duplicates for a fork do not increase the parent's RSS.
        long copied = server.client().info("persistence", "rdb_last_cow_size");
        long growth = process.residentPeakBytes() - before + copied;
        load.requireNoFailure();
        table.decimal(value.title() + ": longest wait, ms", writer.longestNanos.get() / 1e6);
        table.megabytes(value.title() + ": memory growth, MB", growth);
        table.decimal(value.title() + ": memory growth, %", 100.0 * growth / before);
        table.decimal(value.title() + ": duration, s", seconds);
      }
    }
  }

  /** Sends one write at a time to a large value, and records the longest wait for a reply. */
  private static final class Writer implements PacedClients.Exchange {
    final AtomicLong longestNanos = new AtomicLong();
    private final SplittableRandom random = new SplittableRandom(20_26);
    private final PlainClient client;
    private final LargeValue value;
    private final long elements;
    private long writes;

    Writer(PlainClient client, LargeValue value, long elements) {
      this.client = client;
      this.value = value;
      this.elements = elements;
    }

    @Override
    public void run() throws IOException {
      String command = value.write(writes++, elements, random);
      long sent = System.nanoTime();
      client.run(command);
      longestNanos.accumulateAndGet(System.nanoTime() - sent, Math::max);
    }
  }

  /** Takes a snapshot, and returns its duration in seconds. */
  private double save(PlainClient client) throws IOException, InterruptedException {
    long before = client.info("persistence", "rdb_saves");
    long start = System.nanoTime();
    client.call("BGSAVE");
    Time.await(
        "the snapshot",
        POLL_MILLIS,
        saveSeconds,
        () -> {
          // rdb_saves increases when a snapshot starts, so also check that the snapshot has ended.
          Saves saves = Saves.of(client.info("persistence"));
          return saves.snapshots() > before && !saves.inProgress();
        });
    double seconds = (System.nanoTime() - start) / 1e9;
    if (!"ok".equals(client.info("persistence").get("rdb_last_bgsave_status"))) {
      throw new IOException("the snapshot failed");
    }
    return seconds;
  }
}
