package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures replication over a slow link, with and without compression. Master and replica run the
 * same server program.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "links",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure compressed replication over a slow link, with the writes of a web shop.")
final class CompressedLinks implements Callable<Integer> {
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

  @Option(names = "--megabits", description = "Rate of the link, in Mbit/s.", defaultValue = "50")
  private double megabits;

  @Option(
      names = "--load",
      description = "Write rate of the peak, as a multiple of the link's.",
      defaultValue = "3")
  private double load;

  @Option(names = "--seconds", description = "Duration of the peak.", defaultValue = "120")
  private double seconds;

  @Option(
      names = "--gigabytes",
      description = "Length of the stream for catching up and for CPU time.",
      defaultValue = "1")
  private double gigabytes;

  @Option(names = "--sessions", description = "Number of session keys.", defaultValue = "100000")
  private int sessions;

  @Option(
      names = "--rounds",
      description = "Transfers whose CPU time is averaged.",
      defaultValue = "5")
  private int rounds;

  @Option(
      names = "--only",
      split = ",",
      description = "The parts to run: ${COMPLETION-CANDIDATES}.")
  private Set<Part> parts = EnumSet.allOf(Part.class);

  @Mixin private final Peers peers = new Peers();
  @Mixin private final Contest contest;

  private final Table table = new Table();
  private final SplittableRandom random = new SplittableRandom(SEED);

  CompressedLinks(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--megabits", megabits);
    contest.requirePositive("--load", load);
    contest.requirePositive("--seconds", seconds);
    contest.requirePositive("--gigabytes", gigabytes);
    contest.requirePositive("--sessions", sessions);
    contest.requirePositive("--rounds", rounds);
    Contender zstd =
        contest.millrace().with("Millrace, zstd", Contest.directive("repl-compression", "zstd"));
    if (!parts.equals(Set.of(Part.CPU))) {
      measure(zstd);
      measure(contest.millrace().with("Millrace, plain", List.of()));
      for (Contender peer : peers.all(contest)) {
        measure(peer.with(peer.title(), largeBufferDirectives()));
      }
      contest.print(
          table.markdown(
              String.format(
                  Locale.ROOT,
                  "A link of %.0f Mbit/s; %,.0f MB missed; a peak of %.1f × the link's rate for %.0f s."
                      + " Other servers get a backlog that holds all missed writes, and no output buffer limit.",
                  megabits,
                  gigabytes * 1e3,
                  load,
                  seconds)));
    }
    if (parts.contains(Part.CPU)) {
      contest.print(
          "\n"
              + new SendingCost(contest, rounds)
                  .measure(zstd, new ShopWrites(sessions, SEED), streamBytes()));
    }
    return 0;
  }

  private List<String> largeBufferDirectives() {
    List<String> all =
        new ArrayList<>(Contest.directive("client-output-buffer-limit", "replica 0 0 0"));
    all.addAll(Contest.directive("repl-backlog-size", Long.toString(streamBytes() * 5 / 4)));
    all.addAll(Contest.directive("repl-diskless-sync-delay", "0"));
    return all;
  }

  private void measure(Contender contender) throws IOException, InterruptedException {
    table.contender(contender.title());
    ShopWrites shop = new ShopWrites(sessions, SEED);
    try (MeasuredServer master = contest.start(contender);
        PlainClient client = new PlainClient(master.port());
        SlowLink link = SlowLink.to(master.port(), (long) linkBytesPerSecond());
        Replica replica =
            new Replica(
                contest.start(
                    contender.with(
                        "its replica",
                        Contest.directive("replicaof", "127.0.0.1 " + link.port()))))) {
      awaitCaughtUp(replica, client);
      if (parts.contains(Part.RANDOM)) {
        writeRandomValues(client, replica);
      }
      if (parts.contains(Part.CATCHUP)) {
        catchUp(client, replica, shop);
      }
      if (parts.contains(Part.PEAK)) {
        contest.log("%s: the peak", contender.title());
        long cpuMicros = master.facts().cpuMicros();
        Load peak = write(client, replica, shop::next, load, seconds);
        table.decimal(
            "peak: writes, as a multiple of the link's rate",
            peak.streamBytes / seconds / linkBytesPerSecond());
        table.decimal("peak: largest lag, s", peak.lagNanosMax / 1e9);
        table.decimal("peak: master's CPU time, s", (master.facts().cpuMicros() - cpuMicros) / 1e6);
      }
      table.count("full syncs after the first", client.info("stats", "sync_full") - 1);
      // Kill the master, because a clean shutdown would wait for the replica.
      master.kill();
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
    contest.log("writing %,d bytes while the replica is away", streamBytes());
    shop.write(client, streamBytes());
    replica.resume();
    table.seconds(
        "catch-up: time, with the reconnect, s", OptionalLong.of(awaitCaughtUp(replica, client)));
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
    long first = offset(client);
    long start = System.nanoTime();
    // Maps each sampled master offset to the time of the sample.
    TreeMap<Long, Long> unapplied = new TreeMap<>();
    long lagNanosMax = 0;
    long sampleDue = 0;
    long[] written = {0};
    for (long now = 0; now < Contest.nanos(duration); now = System.nanoTime() - start) {
      if (now >= sampleDue) {
        written[0] = offset(client) - first;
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
    return new Load(offset(client) - first, lagNanosMax);
  }

  private long awaitCaughtUp(Replica replica, PlainClient client)
      throws IOException, InterruptedException {
    return replica
        .awaitCaughtUp(client, Contest.nanos(60 + 3 * streamBytes() / linkBytesPerSecond()))
        .orElseThrow(() -> new IOException("the replica did not catch up"));
  }

  private static long offset(PlainClient client) throws IOException {
    return client.info("replication", "master_repl_offset");
  }

  private long streamBytes() {
    return (long) (gigabytes * 1e9);
  }

  private double linkBytesPerSecond() {
    return megabits * 1e6 / 8;
  }
}
