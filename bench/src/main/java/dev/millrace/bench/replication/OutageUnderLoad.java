package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Percentile;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.SteadyLoad;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Saves;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * An {@link Outage} of a stock replica whose master takes writes all the time. It adds the master's
 * latency, memory and files to the figures. A full sync is a result, not a failure.
 */
final class OutageUnderLoad {
  /**
   * An upper estimate of the bytes that a SET adds to the replication stream, besides its value.
   */
  private static final int SET_OVERHEAD_BYTES = 50;

  private static final int RECONNECT_SECONDS = 5;
  private static final double BACKLOG_HEADROOM = 1.1;
  private static final int BURST_PIPELINE = 16;

  @Option(names = "--seconds", description = "Instead, it misses so many seconds of --rate.")
  double seconds;

  @Mixin LoadedDataset dataset = new LoadedDataset();

  @Option(names = "--fast-forward", description = "Send all but the undisturbed seconds at once.")
  private boolean fastForward;

  @Option(names = "--level-seconds", description = "How long to wait for the replica to catch up.")
  private double catchUpSeconds = 900;

  @Option(names = "--replica-idle", description = "Run the replica only on an otherwise idle core.")
  private boolean replicaIdle;

  @Option(names = "--replica-cpus", description = "Cores for the replica, as for taskset -c.")
  private String replicaCpus = "";

  /**
   * A peer also runs with a backlog that just holds the outage; more would overstate its memory.
   */
  List<Contender> masters(Lineup lineup) {
    double writes = dataset.rate * (seconds + RECONNECT_SECONDS);
    double bytes = writes * (dataset.valueBytes + SET_OVERHEAD_BYTES) * BACKLOG_HEADROOM;
    List<String> large = List.of("--repl-backlog-size", (long) Math.ceil(bytes / 1e6) + "m");
    List<Contender> all = new ArrayList<>();
    for (Contender each : lineup.all()) {
      if (lineup.runsMillrace(each)) {
        all.add(each);
      } else {
        all.add(each.with(each.title() + ", default backlog", List.of()));
        all.add(each.with(each.title() + ", large backlog", large));
      }
    }
    return all;
  }

  Figures run(ReplicationCommand command, RunningServer master, String replicaProgram)
      throws IOException, InterruptedException {
    List<String> prefix = new ArrayList<>(replicaIdle ? List.of("chrt", "-i", "0") : List.of());
    prefix.addAll(replicaCpus.isEmpty() ? List.of() : List.of("taskset", "-c", replicaCpus));
    PlainClient client = master.client();
    try (MemoryWatch memory = new MemoryWatch(master.process(), false);
        Replica replica = Replica.stock(replicaProgram, prefix, master.plainPort())) {
      if (Double.isNaN(awaitCaughtUp(replica, client))) {
        throw new IOException("the replica did not finish its initial sync");
      }
      long received = replica.receivedBytes();
      long partialResyncs = client.info("stats", "sync_partial_ok");
      Outage outage = new Outage(master, replica, Outage.Link.CLOSED);
      if (fastForward) {
        command
            .overwrites(master, BURST_PIPELINE, dataset.keys(), dataset.valueBytes)
            .run(burstWrites());
        // A save that the burst has caused would disturb the baseline.
        Time.settle();
        Time.await(
            "a save",
            250,
            catchUpSeconds,
            () -> !Saves.of(client.info("persistence")).inProgress());
      }
      try (SteadyLoad load = dataset.write(master, command.connections)) {
        Histogram undisturbed =
            dataset.baseline(load, fastForward ? 0.25 : seconds - dataset.undisturbedSeconds);
        Figures more = new Figures();
        more.megabytes("missed, MB", outage.missedBytes());
        more.megabytes("repl-backlog-size, MB", client.info("replication", "repl_backlog_size"));
        more.megabytes(
            "the backlog's memory, MB", client.info("memory", "mem_replication_backlog"));
        more.megabytes("the master's files, MB", master.process().diskBytes());
        more.megabytes("the master's resident memory, MB", master.facts().residentBytes());
        memory.restart();
        Time.settle();
        Figures run =
            outage.end(_ -> {
              load.latencies(); // Reading the figures above may have inflated these.
              replica.resume();
              double waited = awaitCaughtUp(replica, client);
              Percentile.compare(undisturbed, "the resync", load.latencies(), more);
              return waited;
            });
        run.put("full syncs", (double) outage.fullSyncs(), 0);
        run.put(
            "partial resyncs",
            (double) (client.info("stats", "sync_partial_ok") - partialResyncs),
            0);
        run.megabytes("transferred, MB", replica.receivedBytes() - received);
        return run.putAll("", more).putAll("", memory.growth());
      }
    }
  }

  /** Not a number if the replica does not catch up in time. */
  private double awaitCaughtUp(Replica replica, PlainClient master)
      throws IOException, InterruptedException {
    OptionalLong nanos = replica.awaitCaughtUp(master, Time.nanos(catchUpSeconds));
    return nanos.isPresent() ? nanos.getAsLong() / 1e9 : Double.NaN;
  }

  private long burstWrites() {
    return Math.round((seconds - dataset.undisturbedSeconds) * dataset.rate);
  }

  String describe() {
    return format(
        "%,d keys of %d bytes; a stock replica without persistence misses %,.0f s of %,.0f writes/s%s,"
            + " and returns%s%s while the writes continue. The last %.0f s before that are the baseline."
            + " Latency is measured from each write's scheduled time. Default settings",
        dataset.keys(),
        dataset.valueBytes,
        seconds,
        dataset.rate,
        fastForward ? format(" (the first %,d writes at full speed)", burstWrites()) : "",
        replicaIdle ? " under SCHED_IDLE" : "",
        replicaCpus.isEmpty() ? "" : " on cores " + replicaCpus,
        dataset.undisturbedSeconds);
  }
}
