package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.Load;
import dev.millrace.bench.load.PreparedRequests;
import dev.millrace.bench.replication.CatchUpResults.Link;
import dev.millrace.bench.replication.CatchUpResults.Run;
import dev.millrace.bench.replication.CatchUpResults.Setup;
import dev.millrace.bench.replication.PeakLoad.Application;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.TlsServers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures how fast a returning replica catches up with an idle master. Both have an AOF, and a
 * peer's backlog holds the whole outage.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "catch-up",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Compare how fast a returning replica catches up, with and without TLS.")
@SuppressWarnings("NullAway.Init") // readOptions() creates the results
final class CatchUp extends ReplicaComparison {
  private static final int OPERATIONS_BETWEEN_CHECKS = 2000;

  /** The default retention covers an outage of this size. */
  private static final int RETAINED_MEGABYTES = 800;

  /** More frequent INFOs would take a measurable part of the replica's time. */
  private static final Duration POLL = Duration.ofMillis(50);

  private static final Duration PATIENCE = Duration.ofMinutes(20);

  private enum ReplicaKind {
    SAME_PROGRAM,
    STOCK
  }

  @Option(names = "--only", split = ",", description = "The loads.")
  private List<PeakLoad> loads =
      List.of(
          PeakLoad.EXPIRING,
          PeakLoad.DOCUMENTS,
          PeakLoad.SESSIONS,
          PeakLoad.STREAM,
          PeakLoad.RANKING);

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

  @Mixin private CalmLoad calm = new CalmLoad();

  @Option(names = "--megabytes", description = "What the replica misses.")
  private int megabytes = 400;

  @Option(names = "--warmup-megabytes", description = "What it applies before the outage.")
  private int warmUpMegabytes = 50;

  @Option(names = "--rest-seconds", description = "The master's idle time before the return.")
  private int restSeconds = 5;

  @Option(names = "--rounds", description = "Runs of each load on each server, in turn.")
  private int rounds = 3;

  private CatchUpResults results;

  CatchUp(Contender millrace) {
    super(millrace);
  }

  @Override
  protected void readOptions() {
    requirePositive("--megabytes", "--warmup-megabytes", "--rounds", "--calm-rate");
    require(loads.containsAll(tlsLoads), "--tls names a load that is not in --only");
    require(
        loads.containsAll(stockReplicaLoads) && loads.containsAll(rareRewriteLoads),
        "--stock-replica or --rare-rewrites names a load that is not in --only");
    require(
        !lineup.peers().isEmpty() || (stockReplicaLoads.isEmpty() && rareRewriteLoads.isEmpty()),
        "--stock-replica and --rare-rewrites need a peer in --contenders");
    for (PeakLoad load : loads) {
      // A peer's backlog would count against maxmemory.
      require(
          load.isApplication() && load.directives.isEmpty(),
          "--only: " + load + " is only for sustained");
    }
    results = new CatchUpResults(lineup);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    progress.println(CatchUpResults.HEAD);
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
    Setup setup = new Setup(load, link, master.title());
    Run run = run(load, master, kind, requests);
    results.add(setup, run);
    progress.println(CatchUpResults.row(setup, run));
  }

  private Run run(PeakLoad load, Contender contender, ReplicaKind kind, PreparedRequests requests)
      throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      RunningServer master = start(contender, settings(contender), resources);
      PlainClient client = master.client();
      load.setUp(client);
      MeasuredServer empty =
          kind == ReplicaKind.STOCK ? startStock(resources) : master.startEmpty();
      try (Replica replica = master.attach(empty);
          Load writer = requests.connect(master.plainPort())) {
        calm.run(writer, lineup.runsPeer(contender) ? calm.peerSeconds() : calm.seconds());
        write(writer, client, warmUpMegabytes);
        master.awaitCaughtUp(replica);
        ProcessFacts replicaProcess = replica.facts();
        long fullSyncs = client.info("stats", "sync_full");
        long uptime = replica.uptimeSeconds();
        replica.pauseAndDisconnect(client);
        long leftAt = Replica.masterOffset(client);
        write(writer, client, megabytes);
        Thread.sleep(Duration.ofSeconds(restSeconds));
        Run run = timeReturn(master, replica, replicaProcess, leftAt, uptime);
        if (client.info("stats", "sync_full") != fullSyncs) {
          throw new IOException(master.title() + " needed a full sync");
        }
        return run;
      }
    }
  }

  private MeasuredServer startStock(Resources resources) throws IOException, InterruptedException {
    Contender peer = lineup.peers().getFirst();
    return start(peer.with(peer.title() + " as its replica", List.of()), settings(peer), resources)
        .process();
  }

  private List<String> settings(Contender contender) {
    List<String> all = new ArrayList<>(List.of("--appendonly", "yes", "--repl-timeout", "3600"));
    if (lineup.runsPeer(contender)) {
      all.addAll(List.of("--repl-backlog-size", 2L * megabytes + "mb"));
      all.addAll(List.of("--client-output-buffer-limit", "replica", "0", "0", "0"));
    } else if (megabytes > RETAINED_MEGABYTES) {
      all.addAll(List.of("--aof-retention-size", 2L * megabytes + "mb"));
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

  private static Run timeReturn(
      RunningServer master, Replica replica, ProcessFacts replicaProcess, long leftAt, long uptime)
      throws IOException, InterruptedException {
    ProcessFacts masterProcess = master.facts();
    long end = Replica.masterOffset(master.client());
    long masterCpu = masterProcess.cpuMicrosWithChildren();
    long replicaCpu = replicaProcess.cpuMicrosWithChildren();
    long start = System.nanoTime();
    replica.resume();
    while (replica.offset() < end) {
      if (System.nanoTime() - start > PATIENCE.toNanos()) {
        throw new IOException("a replica did not catch up with " + master.title());
      }
      Thread.sleep(POLL);
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    return new Run(
        seconds,
        (end - leftAt) / seconds / (1 << 20),
        (masterProcess.cpuMicrosWithChildren() - masterCpu) / 1e6,
        (replicaProcess.cpuMicrosWithChildren() - replicaCpu) / 1e6,
        replicaProcess.residentPeakBytes() / (double) (1 << 20),
        (double) uptime);
  }

  @Override
  protected String report() {
    return Markdown.format(
            "A new replica applies %s%,d MB at full speed, misses %,d MB, and returns. %s.\n",
            calm.seconds() > 0 ? calm.describe() + ", then " : "",
            warmUpMegabytes,
            megabytes,
            rounds == 1 ? "One run" : "Medians of " + rounds + " runs")
        + results.markdown();
  }
}
