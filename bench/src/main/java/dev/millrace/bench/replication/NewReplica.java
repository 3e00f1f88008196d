package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the full sync of an empty replica from an idle master.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "full-sync",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure how long a new replica needs until it has caught up.")
final class NewReplica implements Callable<Integer> {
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

  @Mixin private final Pairs pairs;

  NewReplica(Contender millrace, PrintStream out) {
    pairs = new Pairs(millrace, out);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    pairs.requirePositive("--keys", "--value-bytes", "--replicas");
    pairs.compare(
        Markdown.format(
            "%,d keys of %,d bytes. The peers have repl-diskless-load %s.",
            keys, valueBytes, disklessLoad),
        Contest.directive("repl-diskless-load", disklessLoad),
        this::measure);
    return 0;
  }

  private void measure(Pair pair, Table table) throws IOException, InterruptedException {
    // A killed replica stays a node of its cluster, and would disturb the next one.
    int count = ClusterNodes.isNode(pair.master()) ? 1 : replicas;
    pair.fill(keys, valueBytes);
    Thread.sleep(FSYNC_MILLIS);
    for (int number = 1; number <= count; number++) {
      String row = "replica " + number + ": ";
      MeasuredServer server = pair.startEmpty();
      double masterBefore = cpuSeconds(pair.master());
      double replicaBefore = cpuSeconds(server);
      long start = System.nanoTime();
      try (Replica _ = pair.attach(server)) {
        pair.requireSameKeyCount(server);
        table.decimal(row + "caught up after, s", (System.nanoTime() - start) / 1e9);
        // A fork's CPU time is counted only once its parent has reaped it.
        Thread.sleep(Contest.SETTLE_MILLIS);
        table.decimal(row + "master's CPU time, s", cpuSeconds(pair.master()) - masterBefore);
        table.decimal(row + "own CPU time, s", cpuSeconds(server) - replicaBefore);
      }
    }
  }

  private static double cpuSeconds(MeasuredServer server) throws IOException {
    return (server.facts().cpuMicros() + server.facts().endedChildrenMicros()) / 1e6;
  }
}
