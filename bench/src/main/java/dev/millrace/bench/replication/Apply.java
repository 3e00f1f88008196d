package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures how fast a replica applies missed writes. All servers under test replicate from one
 * stock Redis master. The replicas are paused during the writes and then resumed one at a time.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "apply",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure how fast replicas of a stock master apply the writes they missed.")
final class Apply implements Callable<Integer> {
  private static final long SECONDS_MAX = 120;
  private static final int PIPELINE = 64;

  @Option(names = "--writes", description = "SETs missed per round.", defaultValue = "2000000")
  private int writes;

  @Option(
      names = "--keys",
      description = "Number of distinct keys, chosen at random.",
      defaultValue = "100000")
  private int keys;

  @Option(names = "--value-bytes", description = "Value size in bytes.", defaultValue = "64")
  private int valueBytes;

  @Option(names = "--rounds", description = "Number of rounds after the first.", defaultValue = "5")
  private int rounds;

  @Mixin private final Contest contest;

  Apply(Contender millrace) {
    contest = new Contest(millrace);
  }

  /** A replica with its elapsed time and CPU time for each round. */
  private record Follower(
      MeasuredServer server, Replica replica, List<Double> seconds, List<Double> micros) {
    static Follower of(MeasuredServer server) throws IOException {
      return new Follower(server, new Replica(server), new ArrayList<>(), new ArrayList<>());
    }

    void awaitCaughtUp(PlainClient master) throws IOException, InterruptedException {
      if (replica.awaitCaughtUp(master, TimeUnit.SECONDS.toNanos(SECONDS_MAX)).isEmpty()) {
        throw new IOException(server.name() + " did not catch up with its master");
      }
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--writes", writes);
    contest.requirePositive("--keys", keys);
    contest.requirePositive("--value-bytes", valueBytes);
    contest.requirePositive("--rounds", rounds);
    List<String> masterDirectives =
        new ArrayList<>(Contest.directive("client-output-buffer-limit", "replica 0 0 0"));
    masterDirectives.addAll(Contest.directive("repl-diskless-sync-delay", "0"));
    List<Follower> followers = new ArrayList<>();
    try (MeasuredServer master =
            contest.start(contest.redis().with("the master", masterDirectives));
        PlainClient client = new PlainClient(master.port())) {
      contest.fill(master, client, keys, valueBytes);
      try {
        String address = "127.0.0.1 " + master.port();
        for (Contender each : contest.contenders(contest.redis())) {
          List<String> replicaOf = Contest.directive("replicaof", address);
          followers.add(Follower.of(contest.start(each.with(each.title(), replicaOf))));
        }
        for (Follower each : followers) {
          each.awaitCaughtUp(client);
        }
        // Round 0 is JVM warm-up.
        for (int round = 0; round <= rounds; round++) {
          runRound(round, master, client, followers);
        }
      } finally {
        for (Follower each : followers) {
          each.replica.close();
        }
      }
    }
    print(followers);
    return 0;
  }

  private void runRound(
      int round, MeasuredServer master, PlainClient client, List<Follower> followers)
      throws IOException, InterruptedException {
    for (Follower each : followers) {
      each.replica.pause();
    }
    String value = Contest.value(valueBytes);
    new ClosedLoop(
            master.port(),
            contest.connections(),
            PIPELINE,
            Form.SET,
            value,
            Contest.randomKeys(keys))
        .run(writes);
    for (Follower each : followers) {
      long cpuBefore = each.server.facts().cpuMicros();
      long start = System.nanoTime();
      each.replica.resume();
      each.awaitCaughtUp(client);
      double seconds = (System.nanoTime() - start) / 1e9;
      double micros = (double) (each.server.facts().cpuMicros() - cpuBefore) / writes;
      contest.log(
          "round %d of %d: %s %,.0f writes/s, %.2f µs",
          round, rounds, each.server.name(), writes / seconds, micros);
      if (round > 0) {
        each.seconds.add(seconds);
        each.micros.add(micros);
      }
    }
  }

  private void print(List<Follower> followers) {
    Table table = new Table();
    for (Follower each : followers) {
      table.contender(each.server.name());
      table.count("writes applied per second", Math.round(writes / Contest.median(each.seconds)));
      table.decimal("CPU time per write, µs", Contest.median(each.micros));
    }
    contest.print(
        table.markdown(
            String.format(
                Locale.ROOT,
                "%,d missed SETs of %,d-byte values, medians of %d rounds.",
                writes,
                valueBytes,
                rounds)));
  }
}
