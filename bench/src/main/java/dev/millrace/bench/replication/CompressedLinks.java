package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Time;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures replication over a slow link, with and without compression. Master and replica run the
 * same server program.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "links",
    description = "Measure compressed replication over a slow link, with the writes of a web shop.")
final class CompressedLinks extends ReplicationCommand {
  private static final long SEED = 1;
  private static final int BATCH = 64;
  private static final int RANDOM_VALUE_BYTES = 1000;
  private static final double RANDOM_SECONDS_MAX = 10;
  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The measurements that {@code --only} can select. */
  enum Part {
    RANDOM,
    CATCHUP,
    PEAK,
    CPU
  }

  @Option(names = "--megabits", description = "Rate of the link, in Mbit/s.")
  private double megabits = 50;

  @Option(names = "--load", description = "The peak's rate, as a multiple of the link's.")
  private double load = 3;

  @Option(names = "--seconds", description = "Duration of the peak.")
  private double seconds = 120;

  @Option(names = "--gigabytes", description = "Length of the stream in catchup and cpu.")
  private double gigabytes = 1;

  @Option(names = "--sessions", description = "Number of session keys.")
  private int sessions = 100_000;

  @Option(names = "--rounds", description = "Transfers whose CPU time is averaged.")
  private int rounds = 5;

  @Option(
      names = "--only",
      split = ",",
      description = "The parts to run: ${COMPLETION-CANDIDATES}.")
  private Set<Part> parts = EnumSet.allOf(Part.class);

  private String sendingCost = "";
  private final SplittableRandom random = new SplittableRandom(SEED);

  CompressedLinks() {
    super("millrace", "redis7");
  }

  @Override
  protected void readOptions() {
    requirePositive("--megabits", "--load", "--seconds", "--gigabytes", "--sessions", "--rounds");
  }

  @Override
  protected String report() {
    String heading =
        "A link of %.0f Mbit/s; %,.0f MB missed; a peak of %.1f × the link's rate for %.0f s."
            + " Other servers get a backlog that holds all missed writes, and no output buffer limit.";
    return table.markdown(format(heading, megabits, gigabytes * 1e3, load, seconds)) + sendingCost;
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    Contender zstd = millrace().with("Millrace, zstd", List.of("--repl-compression", "zstd"));
    List<Contender> all =
        new ArrayList<>(List.of(zstd, millrace().with("Millrace, plain", List.of())));
    List<String> buffers = new ArrayList<>(wholeOutageInMemory("" + streamBytes() * 5 / 4));
    buffers.addAll(List.of("--repl-diskless-sync-delay", "0"));
    lineup.all().stream().skip(1).forEach(each -> all.add(each.with(buffers)));
    inTurn(parts.equals(Set.of(Part.CPU)) ? List.of() : all, this::measure);
    if (parts.contains(Part.CPU)) {
      String retention =
          "--aof-compression no --aof-retention-size " + (3 * streamBytes() + (1L << 30));
      try (Resources resources = new Resources()) {
        RunningServer master =
            start(zstd.with(Contender.words(retention)), BENCHMARK_SETTINGS, resources);
        new ShopWrites(sessions, SEED).write(master.client(), streamBytes());
        sendingCost = "\n" + new SendingCost(master, rounds).measure();
      }
    }
  }

  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    ShopWrites shop = new ShopWrites(sessions, SEED);
    RunningServer master = start(contender, BENCHMARK_SETTINGS, resources);
    PlainClient client = master.client();
    MeasuredServer server = master.startEmpty();
    try (SlowLink link = SlowLink.to(master.plainPort(), (long) linkBytesPerSecond());
        Replica replica = new Replica(server)) {
      server.call("REPLICAOF 127.0.0.1 " + link.port());
      awaitCaughtUp(replica, client);
      if (parts.contains(Part.RANDOM)) {
        writeRandomValues(client, replica);
      }
      if (parts.contains(Part.CATCHUP)) {
        catchUp(client, replica, shop);
      }
      if (parts.contains(Part.PEAK)) {
        progress.println(format("%s: the peak", contender.title()));
        long cpuMicros = master.facts().cpuMicros();
        Load peak = write(client, replica, shop::next, load, seconds);
        table.decimal(
            "peak: writes, as a multiple of the link's rate",
            peak.streamBytes / seconds / linkBytesPerSecond());
        table.decimal("peak: largest lag, s", peak.lagNanosMax / 1e9);
        table.decimal("peak: master's CPU time, s", (master.facts().cpuMicros() - cpuMicros) / 1e6);
      }
      table.count("full syncs after the first", client.info("stats", "sync_full") - 1);
    }
  }

  private void writeRandomValues(PlainClient client, Replica replica)
      throws IOException, InterruptedException {
    long received = replica.receivedBytes();
    Load done =
        write(client, replica, this::randomWrite, 0.5, Math.min(seconds, RANDOM_SECONDS_MAX));
    awaitCaughtUp(replica, client);
    double ratio = (double) (replica.receivedBytes() - received) / done.streamBytes;
    table.decimal("random values: bytes received per 100 of the stream", 100 * ratio);
  }

  private String randomWrite() {
    byte[] value = new byte[RANDOM_VALUE_BYTES];
    random.nextBytes(value);
    return PlainClient.command(
        "SET", "random:" + random.nextInt(1000), new String(value, StandardCharsets.ISO_8859_1));
  }

  private void catchUp(PlainClient client, Replica replica, ShopWrites shop)
      throws IOException, InterruptedException {
    long received = replica.receivedBytes();
    replica.pauseAndDisconnect(client);
    progress.println(format("writing %,d bytes while the replica is away", streamBytes()));
    shop.write(client, streamBytes());
    replica.resume();
    table.decimal("catch-up: time, with the reconnect, s", awaitCaughtUp(replica, client) / 1e9);
    table.megabytes("catch-up: received, MB", replica.receivedBytes() - received);
  }

  /** The result of one write phase. */
  private record Load(long streamBytes, long lagNanosMax) {}

  /**
   * Writes at a given multiple of the link's bandwidth, and samples the replica's lag. The lag is
   * the age of the oldest write that the replica has not applied.
   */
  private Load write(
      PlainClient client,
      Replica replica,
      Supplier<String> writes,
      double multiple,
      double duration)
      throws IOException, InterruptedException {
    long first = Replica.masterOffset(client);
    long start = System.nanoTime();
    // Maps each sampled master offset to the time of the sample.
    TreeMap<Long, Long> unapplied = new TreeMap<>();
    long lagNanosMax = 0;
    long sampleDue = 0;
    long[] written = {0};
    for (long now = 0; now < Time.nanos(duration); now = System.nanoTime() - start) {
      if (now >= sampleDue) {
        written[0] = Replica.masterOffset(client) - first;
        unapplied.putIfAbsent(first + written[0], now);
        unapplied.headMap(replica.offset(), true).clear();
        Map.Entry<Long, Long> oldest = unapplied.firstEntry();
        lagNanosMax = Math.max(lagNanosMax, oldest == null ? 0 : now - oldest.getValue());
        sampleDue = now + SAMPLE_NANOS;
      }
      if (written[0] > multiple * linkBytesPerSecond() * now / 1e9) {
        TimeUnit.MILLISECONDS.sleep(1);
        continue;
      }
      client.fill(
          BATCH,
          _ -> {
            String command = writes.get();
            written[0] += command.length();
            return command;
          });
    }
    return new Load(Replica.masterOffset(client) - first, lagNanosMax);
  }

  private long awaitCaughtUp(Replica replica, PlainClient client)
      throws IOException, InterruptedException {
    return replica
        .awaitCaughtUp(client, Time.nanos(60 + 3 * streamBytes() / linkBytesPerSecond()))
        .orElseThrow(() -> new IOException("the replica did not catch up"));
  }

  private long streamBytes() {
    return (long) (gigabytes * 1e9);
  }

  private double linkBytesPerSecond() {
    return megabits * 1e6 / 8;
  }
}
