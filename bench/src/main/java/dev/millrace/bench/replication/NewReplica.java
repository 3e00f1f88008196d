package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the full sync of an empty replica from an idle master.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "full-sync",
    description = "Measure how long a new replica needs until it has caught up.")
final class NewReplica extends ReplicaComparison {
  /** Lets the master fsync its dataset before the measurement. */
  private static final long FSYNC_MILLIS = 2000;

  @Option(names = "--keys", description = "Number of keys.")
  private int keys = 20_000_000;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 100;

  @Option(names = "--replicas", description = "New replicas, one after the other; 1 in a cluster.")
  private int replicas = 2;

  @Option(names = "--diskless-load", description = "The peers' repl-diskless-load.")
  private String disklessLoad = "on-empty-db";

  @Override
  protected void readOptions() {
    requirePositive("--keys", "--value-bytes", "--replicas");
  }

  @Override
  protected String report() {
    return table.markdown(
        Markdown.format(
            "%,d keys of %,d bytes. The peers have repl-diskless-load %s.",
            keys, valueBytes, disklessLoad));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    inTurn(lineup.all(), this::measure);
  }

  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    List<String> settings = new ArrayList<>(BENCHMARK_SETTINGS);
    if (lineup.runsPeer(contender)) {
      settings.addAll(List.of("--repl-diskless-load", disklessLoad));
    }
    RunningServer master = startOnVolume(contender, settings, resources);
    // A killed replica stays a node of its cluster, and would disturb the next one.
    int count = ClusterNodes.isNode(master.process()) ? 1 : replicas;
    fill(master, keys, valueBytes);
    Thread.sleep(FSYNC_MILLIS);
    for (int number = 1; number <= count; number++) {
      String row = "replica " + number + ": ";
      MeasuredServer server = master.startEmpty();
      double masterBefore = cpuSeconds(master.process());
      double replicaBefore = cpuSeconds(server);
      long start = System.nanoTime();
      try (Replica _ = master.attach(server)) {
        master.requireSameKeyCount(server);
        table.decimal(row + "caught up after, s", (System.nanoTime() - start) / 1e9);
        // The work that follows the sync counts too.
        Time.settle();
        table.decimal(row + "master's CPU time, s", cpuSeconds(master.process()) - masterBefore);
        table.decimal(row + "own CPU time, s", cpuSeconds(server) - replicaBefore);
      }
    }
  }

  private static double cpuSeconds(MeasuredServer server) throws IOException {
    return server.facts().cpuMicrosWithChildren() / 1e6;
  }
}
