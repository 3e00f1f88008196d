package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.RequestFile;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures whether a replica can keep up with its master. The two process the same writes one after
 * the other, so two cores suffice. With enough cores, the busiest thread of each limits its rate.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "race",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Compare a replica's CPU time per write with its master's.")
final class Race extends ReplicaComparison {
  /** More than any workload's write adds to the replication stream. */
  private static final long STREAM_BYTES_PER_WRITE = 256;

  @Option(names = "--keys", description = "Number of strings in the dataset.")
  private int keys = 5_000_000;

  @Option(names = "--writes", description = "Writes per round.")
  private int writes = 2_000_000;

  @Option(names = "--rounds", description = "Number of rounds after the warm-up round.")
  private int rounds = 3;

  @Option(names = "--only", split = ",", description = "The workloads.")
  private List<RaceWorkload> workloads = List.of(RaceWorkload.values());

  private final Map<RaceWorkload, RequestFile> requests = new EnumMap<>(RaceWorkload.class);

  Race(Contender millrace) {
    super(millrace);
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  /** Nanoseconds per write. */
  private record Cost(double busiestThread, double allThreads, double elapsed) {
    static Cost median(List<Cost> all) {
      return new Cost(
          median(all, Cost::busiestThread),
          median(all, Cost::allThreads),
          median(all, Cost::elapsed));
    }

    private static double median(List<Cost> all, ToDoubleFunction<Cost> figure) {
      return Quartiles.of(all.stream().mapToDouble(figure)).median();
    }

    String cell() {
      return Markdown.format("%,.0f; %,.0f; %,.0f", busiestThread, allThreads, elapsed);
    }
  }

  @Override
  protected void readOptions() {
    requirePositive("--keys", "--writes", "--rounds");
  }

  @Override
  protected String report() {
    return table.markdown(
        Markdown.format(
            "%,d writes on %,d keys, medians of %d rounds. Times are per write: the CPU time of"
                + " the busiest thread; that of all threads; the elapsed time. A ratio is the"
                + " replica's busiest thread to the master's.",
            writes, keys, rounds));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    Path directory = ServerProcess.newDirectory("millrace-bench-race-");
    try {
      for (RaceWorkload each : workloads) {
        SplittableRandom random = new SplittableRandom(1);
        Path file = directory.resolve(each.name());
        int items = Math.ceilDiv(writes, each.writes);
        requests.put(
            each, RequestFile.write(file, items, each.commands, () -> each.item(random, keys)));
      }
      compare(
          Contest.directive("repl-backlog-size", Long.toString(writes * STREAM_BYTES_PER_WRITE)),
          this::measure);
    } finally {
      ServerProcess.delete(directory);
    }
  }

  private void measure(RunningServer master) throws IOException, InterruptedException {
    fill(master, keys, RaceWorkload.VALUE_BYTES);
    MeasuredServer server = master.startEmpty();
    try (Replica replica = master.attach(server)) {
      long fullSyncs = master.client().info("stats", "sync_full");
      double product = 1;
      for (Map.Entry<RaceWorkload, RequestFile> each : requests.entrySet()) {
        List<Cost> written = new ArrayList<>();
        List<Cost> applied = new ArrayList<>();
        for (int round = 0; round <= rounds; round++) {
          replica.pauseAndDisconnect(master.client());
          written.add(cost(master.process(), () -> each.getValue().sendTo(master.plainPort())));
          Thread.sleep(Contest.SETTLE_MILLIS);
          applied.add(
              cost(
                  server,
                  () -> {
                    replica.resume();
                    master.awaitCaughtUp(replica);
                  }));
        }
        if (master.client().info("stats", "sync_full") != fullSyncs) {
          throw new IOException(master.title() + " needed a full sync; raise its backlog");
        }
        master.requireSameKeyCount(server);
        product *= addRows(each.getKey().title, written, applied);
      }
      table.decimal("geometric mean of the ratios", Math.pow(product, 1.0 / requests.size()));
    }
  }

  /** Adds a workload's rows, without the warm-up round, and returns its ratio. */
  private double addRows(String title, List<Cost> written, List<Cost> applied) {
    Cost master = Cost.median(written.subList(1, rounds + 1));
    Cost replica = Cost.median(applied.subList(1, rounds + 1));
    double ratio = replica.busiestThread / master.busiestThread;
    table.put(title + ": master, ns", master.cell());
    table.put(title + ": replica, ns", replica.cell());
    table.decimal(title + ": ratio", ratio);
    return ratio;
  }

  private Cost cost(MeasuredServer server, Work work) throws IOException, InterruptedException {
    long pid = server.facts().pid();
    ThreadTimes before = new ThreadTimes(pid);
    long start = System.nanoTime();
    work.run();
    double elapsed = (double) (System.nanoTime() - start);
    LongSummaryStatistics threads =
        new ThreadTimes(pid).since(before).values().stream().mapToLong(n -> n).summaryStatistics();
    return new Cost(
        (double) threads.getMax() / writes, (double) threads.getSum() / writes, elapsed / writes);
  }
}
