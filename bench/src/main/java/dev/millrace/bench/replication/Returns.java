package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.replication.ReturnMap.Cell;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Time;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures a {@link ReturnMap}: a replica is shut down, misses writes, and starts again. Each run
 * has new servers, because a base that the master wrote for one return would speed up the next.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "returns",
    description = "Map the return of a restarted replica, by dataset, outage and link.")
@SuppressWarnings("NullAway.Init") // readOptions() creates the map
final class Returns extends ReplicationCommand {
  private static final int PIPELINE = 16;
  private static final int POLL_MILLIS = 50;
  private static final int LINK_BUFFER_BYTES = 512 << 10;
  private static final long UNLIMITED_BYTES_PER_SECOND = 1L << 40;
  private static final String LAST_KEY = "last";

  @Option(names = "--datasets", split = ",", description = "Their sizes in MB.")
  private List<Integer> datasets = List.of(200, 2000);

  @Option(names = "--outages", split = ",", description = "What is missed, in datasets.")
  private List<Double> outages = List.of(0.1, 1.0, 10.0);

  @Option(names = "--links", split = ",", description = "In Mbit/s; 0 is loopback.")
  private List<Integer> links = List.of(0, 1000, 200);

  @Option(names = "--rounds", description = "Runs of each cell on each server, in turn.")
  private int rounds = 3;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 1000;

  @Option(names = "--rest-seconds", description = "The master's idle time before the return.")
  private int restSeconds = 5;

  private final List<Cell> cells = new ArrayList<>();
  private ReturnMap map;

  Returns() {
    super("millrace", "redis8");
  }

  @Override
  protected void readOptions() {
    requirePositive("--rounds", "--value-bytes", "--connections");
    require(!isGiven("--clusters"), "returns need standalone servers");
    for (int dataset : datasets) {
      for (double outage : outages) {
        for (int link : links) {
          require(dataset > 0 && outage > 0, "--datasets and --outages must be greater than 0");
          require(link >= 0, "--links must not be negative");
          cells.add(new Cell(dataset, outage, link));
        }
      }
    }
    map = new ReturnMap(lineup);
  }

  @Override
  protected void measure() throws InterruptedException {
    for (Cell cell : cells.stream().filter(each -> !each.isTooLong()).toList()) {
      for (int round = 0; round < rounds; round++) {
        for (Contender server : lineup.all()) {
          String what = server.title() + " with " + cell.title();
          try (Resources resources = new Resources()) {
            Figures run = run(cell, server, resources);
            map.add(cell, server, run);
            progress.println(what + ": " + map.describe(server, run));
          } catch (IOException e) {
            recordFailure(what, e);
          }
        }
      }
    }
  }

  private List<String> settings(Cell cell, Contender server) {
    String settings = "--appendonly yes --repl-diskless-sync-delay 0";
    if (!lineup.runsPeer(server)) {
      long megabytes = (long) Math.ceil(2 * cell.datasetMegabytes() * (1 + cell.outage()));
      settings += " --aof-retention-size " + Math.max(1024, megabytes) + "mb";
    }
    return Contender.words(settings);
  }

  private Figures run(Cell cell, Contender server, Resources resources)
      throws IOException, InterruptedException {
    RunningServer master = start(server, settings(cell, server), resources);
    long keys = Math.ceilDiv(cell.datasetMegabytes() * 1_000_000L, valueBytes);
    fill(master, keys, valueBytes);
    SlowLink link = SlowLink.to(master.plainPort(), UNLIMITED_BYTES_PER_SECOND, LINK_BUFFER_BYTES);
    resources.add(link::close);
    int masterPort = cell.linkMegabits() == 0 ? master.plainPort() : link.port();

    MeasuredServer replica = master.startEmpty();
    replica.call("REPLICAOF 127.0.0.1 " + masterPort);
    Replica before = new Replica(replica);
    resources.add(before::close);
    master.awaitCaughtUp(before);
    // Redis refuses to shut down while it writes its first AOF.
    awaitRewrite(replica);
    replica.stop();
    var _ =
        overwrites(master, PIPELINE, keys, valueBytes).run((long) Math.ceil(keys * cell.outage()));
    master.client().call("SET " + LAST_KEY + " 1");
    Time.sleep(restSeconds);
    awaitRewrite(master.process());
    link.speed(cell.linkBytesPerSecond());
    return timeReturn(master.client(), replica, masterPort, resources);
  }

  private static void awaitRewrite(MeasuredServer server) throws IOException, InterruptedException {
    Time.await(
        "the end of a rewrite",
        POLL_MILLIS,
        ReturnMap.SECONDS_MAX,
        () -> {
          String info = server.call("INFO persistence");
          return !info.contains("aof_rewrite_in_progress:1")
              && !info.contains("aof_rewrite_scheduled:1")
              && !info.contains("rdb_bgsave_in_progress:1");
        });
  }

  private static Figures timeReturn(
      PlainClient master, MeasuredServer stopped, int masterPort, Resources resources)
      throws IOException, InterruptedException {
    long end = Replica.masterOffset(master);
    long sent = master.info("stats", "total_net_repl_output_bytes");
    long fullSyncs = master.info("stats", "sync_full");
    long start = System.nanoTime();
    MeasuredServer started = stopped.startAsReplicaOf(masterPort);
    resources.add(started::kill);
    PlainClient replica = resources.add(new PlainClient(started.port()));
    double current = secondsUntil(start, () -> isCurrent(replica, end));
    double complete = secondsUntil(start, () -> skipState(replica).matches("none|incomplete"));
    Map<String, String> info = replica.info("replication");
    boolean isIncomplete = skipState(replica).equals("incomplete");
    return new Figures()
        .put(ReturnMap.CURRENT, current, 1)
        .put(ReturnMap.COMPLETE, complete, 1)
        .put(ReturnMap.SENT, (master.info("stats", "total_net_repl_output_bytes") - sent) / 1e6, 0)
        .put(ReturnMap.FULL_SYNCS, (double) (master.info("stats", "sync_full") - fullSyncs), 0)
        .put(
            ReturnMap.BASE_FIRST,
            info.getOrDefault("repl_skipped_bytes", "0").equals("0") ? 0 : 1,
            0)
        .megabytes(
            ReturnMap.MISSING, isIncomplete ? PlainClient.number(info, "repl_skip_left_bytes") : 0);
  }

  private static boolean isCurrent(PlainClient replica, long end) throws IOException {
    Map<String, String> info = replica.info("replication");
    return "up".equals(info.get("master_link_status"))
        && PlainClient.number(info, "slave_repl_offset") >= end
        && replica.call("EXISTS " + LAST_KEY).equals("1");
  }

  private static String skipState(PlainClient replica) throws IOException {
    return replica.info("replication").getOrDefault("repl_skip_state", "none");
  }

  /** Gives up at {@link ReturnMap#SECONDS_MAX}. */
  private static double secondsUntil(long startNanos, Time.Condition condition)
      throws IOException, InterruptedException {
    long deadline = startNanos + Time.nanos(ReturnMap.SECONDS_MAX);
    while (System.nanoTime() < deadline && !condition.holds()) {
      Time.sleep(POLL_MILLIS / 1e3);
    }
    return (System.nanoTime() - startNanos) / 1e9;
  }

  @Override
  protected String report() {
    String leftOut =
        cells.stream().filter(Cell::isTooLong).map(Cell::title).collect(Collectors.joining("; "));
    return format(
            "A replica is shut down, misses SETs of %,d bytes, and starts again; the times include"
                + " that start. Default settings with an AOF, no delay before a full sync, and an"
                + " aof-retention-size that covers the outage%s. %s.\n",
            valueBytes,
            lineupOptions.describeDirectives(),
            rounds == 1 ? "One run" : "Medians of " + rounds + " runs")
        + map.markdown()
        + (leftOut.isEmpty() ? "" : "\nLeft out, at over five minutes: " + leftOut + ".\n");
  }
}
