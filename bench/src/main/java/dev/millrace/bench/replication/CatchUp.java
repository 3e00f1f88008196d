package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.PreparedRequests;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.replication.CatchUpResults.Link;
import dev.millrace.bench.replication.CatchUpResults.Setup;
import dev.millrace.bench.replication.PeakLoad.Application;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.bench.servers.Time;
import dev.millrace.bench.servers.TlsServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SplittableRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the return of a replica from an {@link Outage}. What it misses is given in megabytes of
 * an application's load, in writes of one kind, or in seconds of a load that goes on during the
 * return.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "catch-up",
    description =
        "Compare the return of a replica that has missed --megabytes, --writes or --seconds.")
@SuppressWarnings("NullAway.Init") // readOptions() creates the results
final class CatchUp extends ReplicaComparison {
  private static final int OPERATIONS_BETWEEN_CHECKS = 2000;

  /** The default retention covers an outage of this size. */
  private static final int RETAINED_MEGABYTES = 800;

  /** More frequent INFOs would take a measurable part of the replica's time. */
  private static final int POLL_MILLIS = 50;

  /** A round of {@code --writes} may take less than a second. */
  private static final int SHORT_POLL_MILLIS = 10;

  /** More than any kind of write adds to the replication stream, without its value. */
  private static final long STREAM_BYTES_PER_WRITE = 192;

  private static final int BATCH = 1000;

  /** The unit of what the replica misses, and the options that apply only to it. */
  private enum Missed {
    MEGABYTES(
        "--megabytes --warmup-megabytes --rest-seconds --calm-seconds --calm-rate --tls --stock-replica --rare-rewrites --restart"),
    WRITES("--writes --keys --stock-master"),
    SECONDS(
        "--seconds --gigabytes --rate --undisturbed-seconds --fast-forward --level-seconds --replica-idle --replica-cpus");

    private final String options;

    Missed(String options) {
      this.options = options;
    }
  }

  private enum ReplicaKind {
    SAME_PROGRAM,
    STOCK
  }

  @Option(
      names = "--only",
      split = ",",
      description =
          "The loads: expiring, documents, sessions, stream, ranking (the default), limiter and cache;"
              + " with --writes set, expiry, incr, hash, zset, multi, list, sadd and stream (default: all).")
  private List<String> only = List.of();

  @Option(names = "--tls", split = ",", description = "Those of them that also run over TLS.")
  private List<PeakLoad> tlsLoads = List.of();

  @Option(
      names = "--stock-replica",
      split = ",",
      description = "Those in which the first peer also runs as the first server's replica.")
  private List<PeakLoad> stockReplicaLoads = List.of();

  @Option(
      names = "--rare-rewrites",
      split = ",",
      description = "Those in which the first peer also runs with auto-aof-rewrite-min-size 1gb.")
  private List<PeakLoad> rareRewriteLoads = List.of();

  @Option(
      names = "--restart",
      description = "The replica is shut down, so a peer needs a full sync.")
  private boolean restarts;

  @Mixin private CalmLoad calm = new CalmLoad();

  @Option(names = "--megabytes", description = "What the replica misses.")
  private int megabytes = 400;

  @Option(names = "--warmup-megabytes", description = "What it applies before the outage.")
  private int warmUpMegabytes = 50;

  @Option(names = "--rest-seconds", description = "The master's idle time before the return.")
  private int restSeconds = 5;

  @Option(names = "--rounds", description = "Runs of each load on each server, in turn.")
  private int rounds = 3;

  @Option(names = "--writes", description = "Instead, it misses so many writes in each round.")
  private int writes;

  @Option(names = "--keys", description = "With --writes: the number of strings in the dataset.")
  private int keys = 100_000;

  @Option(names = "--stock-master", description = "With --writes: all follow --redis-server.")
  private boolean stockMaster;

  @Mixin private OutageUnderLoad underLoad = new OutageUnderLoad();

  private Missed missed;
  private List<PeakLoad> loads =
      List.of(
          PeakLoad.EXPIRING,
          PeakLoad.DOCUMENTS,
          PeakLoad.SESSIONS,
          PeakLoad.STREAM,
          PeakLoad.RANKING);
  private List<WriteKind> kinds = List.of(WriteKind.values());
  private CatchUpResults results;

  @Override
  protected void readOptions() {
    missed =
        underLoad.seconds != 0 ? Missed.SECONDS : writes != 0 ? Missed.WRITES : Missed.MEGABYTES;
    String unit = "--" + missed.name().toLowerCase(Locale.ROOT);
    for (Missed other : EnumSet.complementOf(EnumSet.of(missed))) {
      for (String option : Contender.words(other.options)) {
        require(!isGiven(option), option + " does not apply with " + unit);
      }
    }
    requirePositive(
        unit, "--rounds", "--warmup-megabytes", "--calm-rate", "--keys", "--connections");
    requirePositive(LoadedDataset.OPTIONS);
    switch (missed) {
      case MEGABYTES -> readLoads();
      case WRITES -> kinds = chosen(WriteKind.class, kinds);
      case SECONDS -> {
        require(only.isEmpty(), "--only does not apply with --seconds");
        require(
            underLoad.dataset.undisturbedSeconds <= underLoad.seconds,
            "--undisturbed-seconds must not exceed --seconds");
      }
    }
    results = new CatchUpResults(lineup);
  }

  private <T extends Enum<T>> List<T> chosen(Class<T> type, List<T> defaults) {
    List<T> all = new ArrayList<>();
    for (String name : only) {
      List<T> known =
          EnumSet.allOf(type).stream().filter(each -> each.name().equalsIgnoreCase(name)).toList();
      require(!known.isEmpty(), "--only: no load " + name);
      all.addAll(known);
    }
    return all.isEmpty() ? defaults : all;
  }

  private void readLoads() {
    loads = chosen(PeakLoad.class, loads);
    require(
        !restarts || (tlsLoads.isEmpty() && volumePrefix().isEmpty()),
        "--restart excludes --tls and --volume-size");
    require(loads.containsAll(tlsLoads), "--tls names a load that is not in --only");
    require(
        loads.containsAll(stockReplicaLoads) && loads.containsAll(rareRewriteLoads),
        "--stock-replica or --rare-rewrites names a load that is not in --only");
    require(
        !lineup.peers().isEmpty() || (stockReplicaLoads.isEmpty() && rareRewriteLoads.isEmpty()),
        "--stock-replica and --rare-rewrites need a peer in --contenders");
    for (PeakLoad load : loads) {
      require(load.isApplication(), "--only: " + load + " is only for sustained");
    }
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    switch (missed) {
      case MEGABYTES -> measureApplications();
      case WRITES -> inTurn(lineup.all(), this::measureWrites);
      case SECONDS -> {
        for (int round = 0; round < rounds; round++) {
          inTurn(underLoad.masters(lineup), this::measureUnderLoad);
        }
      }
    }
  }

  private void record(Setup setup, Figures run) {
    if (results.isEmpty()) {
      progress.println(CatchUpResults.head(run));
    }
    results.add(setup, run);
    progress.println(CatchUpResults.row(setup, run));
  }

  private void measureApplications() throws IOException, InterruptedException {
    for (PeakLoad load : loads) {
      try (PreparedRequests requests = ((Application) load.writes).prepare()) {
        for (int round = 0; round < rounds; round++) {
          measureRound(load, requests);
        }
      }
    }
  }

  private void measureRound(PeakLoad load, PreparedRequests requests)
      throws IOException, InterruptedException {
    for (Contender each : lineup.all()) {
      measure(load, each, ReplicaKind.SAME_PROGRAM, requests);
    }
    if (stockReplicaLoads.contains(load)) {
      Contender master = lineup.all().getFirst().with(results.withStockReplica(), List.of());
      measure(load, master, ReplicaKind.STOCK, requests);
    }
    if (rareRewriteLoads.contains(load)) {
      measure(
          load, withRareRewrites(lineup.peers().getFirst()), ReplicaKind.SAME_PROGRAM, requests);
    }
    if (tlsLoads.contains(load)) {
      for (Contender each : lineup.all()) {
        measure(load, TlsServers.forReplication(each), ReplicaKind.SAME_PROGRAM, requests);
      }
    }
  }

  private void measure(PeakLoad load, Contender master, ReplicaKind kind, PreparedRequests requests)
      throws IOException, InterruptedException {
    Link link = TlsServers.replicatesByTls(master) ? Link.TLS : Link.PLAIN;
    record(new Setup(load.toString(), link, master.title()), run(load, master, kind, requests));
  }

  private Figures run(
      PeakLoad load, Contender contender, ReplicaKind kind, PreparedRequests requests)
      throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      RunningServer master = startOnVolume(contender, settings(load, contender), resources);
      PlainClient client = master.client();
      load.setUp(client);
      MeasuredServer empty =
          kind == ReplicaKind.STOCK ? startStock(load, resources) : master.startEmpty();
      try (Replica replica = master.attach(empty);
          Load writer = requests.connect(master.plainPort())) {
        calm.run(writer, lineup.runsPeer(contender) ? calm.peerSeconds() : calm.seconds());
        write(writer, client, warmUpMegabytes);
        master.awaitCaughtUp(replica);
        if (restarts) {
          return restart(master, empty, writer);
        }
        Outage outage = new Outage(master, replica, Outage.Link.CLOSED);
        write(writer, client, megabytes);
        Time.sleep(restSeconds);
        return outage.endByPartialResync(POLL_MILLIS);
      }
    }
  }

  /** The time includes the replica's start. */
  private Figures restart(RunningServer master, MeasuredServer server, Load writer)
      throws IOException, InterruptedException {
    PlainClient client = master.client();
    long fullSyncs = client.info("stats", "sync_full");
    server.stop();
    write(writer, client, megabytes);
    Time.sleep(restSeconds);
    long start = System.nanoTime();
    try (Replica replica = new Replica(server.startAsReplicaOf(master.plainPort()))) {
      master.awaitCaughtUp(replica);
      double seconds = (System.nanoTime() - start) / 1e9;
      return new Figures()
          .put(Outage.SECONDS, seconds, 2)
          .put(Outage.RATE, megabytes / seconds, 1)
          .put("full syncs", (double) (client.info("stats", "sync_full") - fullSyncs), 0);
    }
  }

  private MeasuredServer startStock(PeakLoad load, Resources resources)
      throws IOException, InterruptedException {
    Contender peer = lineup.peers().getFirst();
    return startOnVolume(
            peer.with(peer.title() + " as its replica", List.of()), settings(load, peer), resources)
        .process();
  }

  private List<String> settings(PeakLoad load, Contender contender) {
    List<String> all = new ArrayList<>(List.of("--appendonly", "yes", "--repl-timeout", "3600"));
    long keptMegabytes = 2L * megabytes;
    boolean isKeptInMemory = lineup.runsPeer(contender) && !restarts;
    all.addAll(load.directives(isKeptInMemory ? keptMegabytes : 0));
    if (isKeptInMemory) {
      all.addAll(wholeOutageInMemory(keptMegabytes + "mb"));
    } else if (!lineup.runsPeer(contender) && megabytes > RETAINED_MEGABYTES) {
      all.addAll(List.of("--aof-retention-size", keptMegabytes + "mb"));
    }
    return all;
  }

  private static void write(Load writer, PlainClient master, long megabytes)
      throws IOException, InterruptedException {
    long end = Replica.masterOffset(master) + (megabytes << 20);
    while (Replica.masterOffset(master) < end) {
      var _ = writer.run(Long.MAX_VALUE, OPERATIONS_BETWEEN_CHECKS);
    }
  }

  /** All rounds use the same servers. The first one of each kind is a warm-up. */
  private void measureWrites(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    Contender stock =
        lineupOptions.configured(Contender.redis("the master", lineupOptions.redisServer()));
    int valueBytes = underLoad.dataset.valueBytes;
    List<String> settings = new ArrayList<>(BENCHMARK_SETTINGS);
    if (stockMaster || lineup.runsPeer(contender)) {
      settings.addAll(
          wholeOutageInMemory(Long.toString(writes * (STREAM_BYTES_PER_WRITE + valueBytes))));
    }
    if (lineup.runsMillrace(contender) && !stockMaster) {
      // The figures are per executed write, and a base that came first would spare the execution.
      settings.addAll(List.of("--repl-skip-replay", "no"));
    }
    RunningServer master = startOnVolume(stockMaster ? stock : contender, settings, resources);
    fill(master, keys, valueBytes);
    MeasuredServer server =
        stockMaster
            ? startOnVolume(contender, BENCHMARK_SETTINGS, resources).process()
            : master.startEmpty();
    try (Replica replica = master.attach(server)) {
      String value = ValueDraw.incompressible(valueBytes);
      for (WriteKind kind : kinds) {
        SplittableRandom random = new SplittableRandom(1);
        int items = Math.ceilDiv(writes, kind.writes);
        try (PreparedRequests requests =
                new PreparedRequests(
                    items, Math.min(items, BATCH), _ -> kind.item(random, keys, value));
            Load writer = requests.connect(master.plainPort())) {
          var _ = missWrites(master, replica, writer, kind);
          for (int round = 0; round < rounds; round++) {
            record(
                new Setup(kind.title, Link.PLAIN, contender.title()),
                missWrites(master, replica, writer, kind));
          }
        }
        master.requireSameKeyCount(server);
      }
    }
  }

  /** The two sides process the same writes one after the other, so two cores suffice. */
  private Figures missWrites(RunningServer master, Replica replica, Load writer, WriteKind kind)
      throws IOException, InterruptedException {
    long pid = replica.facts().pid();
    // A reconnect can take a second, which would hide how fast the replicas apply writes.
    Outage outage =
        new Outage(master, replica, stockMaster ? Outage.Link.OPEN : Outage.Link.CLOSED);
    ThreadTimes before = master.threadTimes();
    Run written = writer.run(Long.MAX_VALUE, Math.ceilDiv(writes, kind.writes));
    Map<String, Long> masterNanos = master.threadTimes().since(before);
    Time.settle();
    before = new ThreadTimes(pid);
    Figures run = outage.endByPartialResync(SHORT_POLL_MILLIS);
    Map<String, Long> replicaNanos = new ThreadTimes(pid).since(before);
    double count = (double) written.requests() * kind.writes;
    run.put("writes taken per second", count * 1e9 / written.nanos(), 0);
    run.put("writes applied per second", count / run.get(Outage.SECONDS), 0);
    double masterBusiest = putThreads(run, "master", masterNanos, count);
    return run.put(
        CatchUpResults.THREAD_RATIO,
        putThreads(run, "replica", replicaNanos, count) / masterBusiest,
        2);
  }

  /** Returns the busiest thread's time, which limits the rate on a machine with enough cores. */
  private static double putThreads(
      Figures run, String side, Map<String, Long> nanos, double writes) {
    LongSummaryStatistics threads = nanos.values().stream().mapToLong(n -> n).summaryStatistics();
    run.put("the " + side + "'s busiest thread, ns per write", threads.getMax() / writes, 0);
    run.put("the " + side + "'s threads, ns per write", threads.getSum() / writes, 0);
    return (double) threads.getMax();
  }

  private void measureUnderLoad(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    RunningServer master = new RunningServer(contender, volumePrefix(), List.of(), resources);
    fill(master, underLoad.dataset.keys(), underLoad.dataset.valueBytes);
    // An older Redis could not load the RDB file of a newer one.
    String replica =
        lineup.runsMillrace(contender)
            ? lineupOptions.redisServer()
            : contender.program().getFirst();
    record(new Setup("SET", Link.PLAIN, contender.title()), underLoad.run(this, master, replica));
  }

  @Override
  protected String report() {
    String method =
        switch (missed) {
          case MEGABYTES ->
              format(
                  "A new replica applies %s%,d MB at full speed, misses %,d MB, and %s",
                  calm.seconds() > 0 ? calm.describe() + ", then " : "",
                  warmUpMegabytes,
                  megabytes,
                  restarts ? "starts again" : "returns");
          case WRITES ->
              format(
                  "A replica%s misses %,d writes on %,d keys, and returns",
                  stockMaster ? " of a stock master" : "", writes, keys);
          case SECONDS -> underLoad.describe() + lineupOptions.describeDirectives();
        };
    return method
        + (rounds == 1 ? ". One run.\n" : ". Medians of " + rounds + " runs.\n")
        + results.markdown();
  }
}
