package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Disconnects a caught-up replica while its master takes writes, then reconnects it. Measures the
 * catch-up time, the resources used, and the latency for the master's clients.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "outage",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Disconnect a replica while its master takes writes, then reconnect it.")
@SuppressWarnings("NullAway.Init") // picocli initializes the @Spec field
final class Outage implements Callable<Integer> {
  /**
   * An upper estimate of the bytes that a SET adds to the replication stream, not counting its
   * value.
   */
  private static final int SET_OVERHEAD_BYTES = 50;

  private static final int RECONNECT_SECONDS = 5;
  private static final double BACKLOG_HEADROOM = 1.1;
  private static final List<String> SCALE_OPTIONS =
      List.of("--gigabytes", "--value-bytes", "--seconds", "--rate", "--undisturbed-seconds");

  @Option(names = "--seconds", description = "Duration of the outage.", defaultValue = "600")
  private double seconds;

  @Option(
      names = "--fast-forward",
      description =
          "Send the writes of the outage at full speed, except those of --undisturbed-seconds.")
  private boolean fastForward;

  @Option(
      names = "--level-seconds",
      description =
          "How long to wait for the replica to catch up, initially and after it reconnects.",
      defaultValue = "900")
  private double catchUpSeconds;

  @Option(
      names = "--replica-idle",
      description =
          "Run the replica only when the CPU is otherwise idle, to simulate a separate host.")
  private boolean replicaIdle;

  @Option(
      names = "--replica-cpus",
      paramLabel = "LIST",
      description = "Pin the replica to these cores with taskset (default: all cores).",
      defaultValue = "")
  private String replicaCpus = "";

  @Mixin private final LoadedDataset dataset = new LoadedDataset();
  @Mixin private final Peers peers = new Peers();
  @Mixin private final Contest contest;
  @Spec private CommandSpec spec;

  Outage(Contender millrace) {
    contest = new Contest(millrace);
  }

  /**
   * The state at the end of the outage: how many bytes the replica has missed, and how much memory
   * and disk space the master uses.
   */
  private record OutageState(
      long missedBytes,
      long backlogLimitBytes,
      long backlogBytes,
      long diskBytes,
      MemoryWatch.Usage memory) {}

  /** The results for one contender. */
  private record Outcome(
      OptionalLong catchUpNanos,
      long fullSyncs,
      long partialSyncs,
      long transferredBytes,
      Histogram undisturbed,
      Histogram duringResync,
      OutageState before,
      MemoryWatch.Usage highest) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    dataset.check(contest);
    if (dataset.undisturbedSeconds() > seconds) {
      throw contest.usageError("--undisturbed-seconds must not exceed --seconds");
    }
    List<Contender> others = peers.all(contest);
    long backlogMegabytes = sufficientBacklogMegabytes();
    Table table = new Table();
    measure(contest.millrace(), contest.redisServer(), table);
    for (Contender peer : others) {
      // Use the master's binary for the replica, because an older server cannot load a newer RDB.
      String replica = peer.program().getFirst();
      measure(peer.with(peer.title() + ", default backlog", List.of()), replica, table);
      measure(
          peer.with(
              peer.title() + ", large backlog",
              Contest.directive("repl-backlog-size", backlogMegabytes + "m")),
          replica,
          table);
    }
    contest.print(table.markdown(heading() + scaling()));
    return 0;
  }

  /**
   * Returns a backlog size that is just large enough for the writes during the outage. A larger
   * backlog would overstate how much memory the reference server needs.
   */
  private long sufficientBacklogMegabytes() {
    double writes = dataset.rate() * (seconds + RECONNECT_SECONDS);
    double bytes = writes * (dataset.valueBytes() + SET_OVERHEAD_BYTES) * BACKLOG_HEADROOM;
    return (long) Math.ceil(bytes / Contest.MEGABYTE);
  }

  private String heading() {
    return String.format(
        Locale.ROOT,
        "%,d keys of %d bytes; the replica is disconnected for %,.0f s of %,.0f"
            + " writes/s, the last %.0f s of them undisturbed; then it reconnects%s while"
            + " the writes continue. Latency is measured from each write's scheduled time. %s"
            + " The replica has persistence disabled.",
        dataset.keys(),
        dataset.valueBytes(),
        seconds,
        dataset.rate(),
        dataset.undisturbedSeconds(),
        (replicaIdle ? ", under SCHED_IDLE" : "")
            + (replicaCpus.isEmpty() ? "" : ", on cores " + replicaCpus),
        contest.describeSettings(List.of()));
  }

  /**
   * Lists the options that changed the benchmark's size or speed, so that the results are not
   * mistaken for those of a default run.
   */
  private String scaling() {
    List<String> changes = new ArrayList<>();
    for (String name : SCALE_OPTIONS) {
      OptionSpec option = spec.findOption(name);
      Number value = option.getValue();
      if (value.doubleValue() != Double.parseDouble(option.defaultValue())) {
        String given = option.stringValues().getLast();
        changes.add(name + " " + given + " instead of " + option.defaultValue());
      }
    }
    if (fastForward) {
      changes.add(
          String.format(
              Locale.ROOT,
              "the %,d writes of the outage's first %,.0f s were sent at full speed",
              skippedWrites(),
              secondsBeforeBaseline()));
    }
    return changes.isEmpty() ? "" : "\n\nScaled: " + String.join("; ", changes) + ".";
  }

  private double secondsBeforeBaseline() {
    return seconds - dataset.undisturbedSeconds();
  }

  private long skippedWrites() {
    return Math.round(secondsBeforeBaseline() * dataset.rate());
  }

  private void measure(Contender contender, String replicaProgram, Table table)
      throws IOException, InterruptedException {
    try (MeasuredServer master = contest.startWithDefaults(contender, List.of(), List.of());
        PlainClient client = new PlainClient(master.port());
        MemoryWatch memory = new MemoryWatch(master, false)) {
      dataset.fill(contest, master, client);
      contest.log("%s: initial full sync of the replica", contender.title());
      try (Replica replica = Replica.stock(replicaProgram, prefix(), master.port())) {
        if (replica.awaitCaughtUp(client, Contest.nanos(catchUpSeconds)).isEmpty()) {
          throw new IOException("the replica did not finish its initial sync");
        }
        report(contender.title(), runOutage(master, client, memory, replica), table);
      }
      master.kill();
    }
  }

  private List<String> prefix() {
    List<String> prefix = new ArrayList<>();
    if (replicaIdle) {
      prefix.addAll(List.of("chrt", "-i", "0"));
    }
    if (!replicaCpus.isEmpty()) {
      prefix.addAll(List.of("taskset", "-c", replicaCpus));
    }
    return prefix;
  }

  private Outcome runOutage(
      MeasuredServer master, PlainClient client, MemoryWatch memory, Replica replica)
      throws IOException, InterruptedException {
    String title = master.contender().title();
    long receivedBefore = replica.receivedBytes();
    long fullBefore = client.info("stats", "sync_full");
    long partialBefore = client.info("stats", "sync_partial_ok");
    replica.pauseAndDisconnect(client);
    long offsetBefore = client.info("replication", "master_repl_offset");
    contest.log("%s: the replica is disconnected for %.0f s of writes", title, seconds);
    if (fastForward) {
      dataset.writeAtFullSpeed(contest, master, skippedWrites());
      awaitSnapshots(client);
    }
    double secondsMax = seconds + catchUpSeconds + 60;
    try (SteadyLoad load = dataset.write(contest, master, secondsMax)) {
      Thread.sleep(fastForward ? Contest.SETTLE_MILLIS : (long) (secondsBeforeBaseline() * 1000));
      load.latencies();
      Thread.sleep((long) (dataset.undisturbedSeconds() * 1000));
      Histogram undisturbed = load.latencies();
      OutageState before =
          new OutageState(
              client.info("replication", "master_repl_offset") - offsetBefore,
              client.info("replication", "repl_backlog_size"),
              client.info("memory", "mem_replication_backlog"),
              master.diskBytes(),
              memory.restart());
      contest.log("%s: the replica reconnects", title);
      Thread.sleep(Contest.SETTLE_MILLIS);
      load.latencies(); // discard latencies that memory sampling may have inflated
      replica.resume();
      OptionalLong catchUpNanos = replica.awaitCaughtUp(client, Contest.nanos(catchUpSeconds));
      Histogram duringResync = load.latencies();
      return new Outcome(
          catchUpNanos,
          client.info("stats", "sync_full") - fullBefore,
          client.info("stats", "sync_partial_ok") - partialBefore,
          replica.receivedBytes() - receivedBefore,
          undisturbed,
          duringResync,
          before,
          memory.highest());
    }
  }

  /**
   * Waits for any snapshot or rewrite triggered by the write burst, so that it does not disturb the
   * baseline.
   */
  @SuppressWarnings("BusyWait") // INFO can only be polled
  private void awaitSnapshots(PlainClient master) throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (System.nanoTime() - start < Contest.nanos(catchUpSeconds)) {
      Thread.sleep(Contest.SETTLE_MILLIS);
      Map<String, String> persistence = master.info("persistence");
      if (PlainClient.number(persistence, "rdb_bgsave_in_progress") == 0
          && PlainClient.number(persistence, "aof_rewrite_scheduled") == 0
          && PlainClient.number(persistence, "aof_rewrite_in_progress") == 0) {
        return;
      }
    }
    throw new IOException("the master did not finish its snapshot within --level-seconds");
  }

  private static void report(String title, Outcome outcome, Table table) {
    table.contender(title);
    OutageState state = outcome.before();
    table.megabytes("missed by the replica, MB", state.missedBytes());
    table.megabytes("repl-backlog-size, MB", state.backlogLimitBytes());
    table.megabytes("memory of the backlog before the resync, MB", state.backlogBytes());
    table.megabytes(
        "master's resident memory before the resync, MB", state.memory().residentBytes());
    table.megabytes("master's files before the resync, MB", state.diskBytes());
    table.seconds("from reconnect until caught up, s", outcome.catchUpNanos());
    table.count("full syncs", outcome.fullSyncs());
    table.count("partial resyncs", outcome.partialSyncs());
    table.megabytes("transferred to the replica, MB", outcome.transferredBytes());
    for (double percentile : List.of(99.0, 99.9)) {
      double quiet = outcome.undisturbed().getValueAtPercentile(percentile) / 1000.0;
      double duringResync = outcome.duringResync().getValueAtPercentile(percentile) / 1000.0;
      String name = percentile == 99.0 ? "p99" : "p99.9";
      table.decimal("master's " + name + " undisturbed, ms", quiet);
      table.decimal("master's " + name + " during the resync, ms", duringResync);
      table.decimal("ratio of " + name, duringResync / Math.max(quiet, 0.001));
    }
    table.decimal(
        "master's max latency during the resync, ms",
        outcome.duringResync().getMaxValue() / 1000.0);
    table.megabytes(
        "growth of the master's used_memory during the resync, MB",
        outcome.highest().usedBytes() - state.memory().usedBytes());
    table.megabytes(
        "growth of its resident memory during the resync, MB",
        outcome.highest().residentBytes() - state.memory().residentBytes());
  }
}
