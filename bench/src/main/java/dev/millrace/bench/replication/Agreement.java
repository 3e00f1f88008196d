package dev.millrace.bench.replication;

import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the cost of synchronous replication, where two nodes fsync a write before it is
 * acknowledged. The baselines are a standalone server, and Redis with a WAIT after each write. Also
 * measures the downtime after the leader is killed.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "voters",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description =
        "Measure consensus mode: the cost of synchronous replication, and the failover time.")
final class Agreement implements Callable<Integer> {
  private static final int VALUE_BYTES = 64;
  private static final long KEYS = 100_000;
  private static final int POLL_MILLIS = 5;
  private static final long READY_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  @Option(names = "--rounds", description = "Number of rounds per measurement.", defaultValue = "7")
  private int rounds = 7;

  @Option(names = "--seconds", description = "Duration of each round.", defaultValue = "3")
  private double seconds = 3;

  @Option(names = "--failovers", description = "Number of leaders to kill.", defaultValue = "50")
  private int failovers = 50;

  @Mixin private final Contest contest;

  Agreement(Contender millrace, PrintStream out) {
    contest = new Contest(millrace, out);
  }

  /**
   * One of the setups being compared: its servers, the requests to send, and the results. Clients
   * connect to the first server.
   */
  private static final class Side {
    final String title;
    final Form form;
    final List<MeasuredServer> servers = new ArrayList<>();
    final List<Double> rates = new ArrayList<>();
    final List<Double> halves = new ArrayList<>();
    final List<Double> slowest = new ArrayList<>();

    Side(String title, Form form) {
      this.title = title;
      this.form = form;
    }

    /** The number of commands per write. */
    int commands() {
      return form == Form.SET_WAIT ? 2 : 1;
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--rounds", rounds);
    contest.requirePositive("--seconds", seconds);
    contest.requirePositive("--failovers", failovers);
    List<Side> sides = new ArrayList<>();
    try {
      Side group = voters(sides);
      alone(sides);
      if (contest.contenders(contest.redis()).size() > 1) {
        redis(sides);
      }
      for (int round = -1; round < rounds; round++) {
        contest.say(round < 0 ? "warming up" : "round %d of %d", round + 1, rounds);
        for (Side side : sides) {
          measure(side, round >= 0);
        }
      }
      Table table = new Table();
      for (Side side : sides) {
        table.contender(side.title);
        table.count("writes per second", Math.round(Contest.median(side.rates)));
        table.decimal("p50, ms", Contest.median(side.halves));
        table.decimal("p99, ms", Contest.median(side.slowest));
        if (side == group) {
          List<Double> times = killLeaders(group);
          table.decimal("from kill -9 to the next write, s", Contest.median(times));
          table.decimal("longest failover, s", times.getLast());
        }
      }
      contest.print(
          table.markdown(
              String.format(
                  Locale.ROOT,
                  "%d clients write %d bytes each, without pipelining, with appendfsync"
                      + " always; medians of %d rounds. %d leaders were killed.",
                  contest.connections(),
                  VALUE_BYTES,
                  rounds,
                  failovers)));
      return 0;
    } finally {
      sides.forEach(side -> side.servers.forEach(MeasuredServer::close));
    }
  }

  private static List<String> always(String... more) {
    List<String> directives =
        new ArrayList<>(List.of("--appendonly", "yes", "--appendfsync", "always", "--save", ""));
    directives.addAll(List.of(more));
    return directives;
  }

  private MeasuredServer started(Contender contender, List<String> directives)
      throws IOException, InterruptedException {
    contest.say("%s: starting", contender.title());
    return new MeasuredServer(contender, List.of(), directives);
  }

  /**
   * Starts two data nodes and a voter. The result lists the leader first, then the follower, then
   * the voter.
   */
  private Side voters(List<Side> sides) throws IOException, InterruptedException {
    Side side = new Side("Millrace, two nodes and a voter", Form.SET);
    sides.add(side);
    Contender millrace = contest.millrace();
    MeasuredServer voter = voter(millrace);
    side.servers.add(voter);
    for (int i = 0; i < 2; i++) {
      side.servers.addFirst(
          started(
              millrace.with("a node", List.of("--consensus-voters", "127.0.0.1:" + voter.port())),
              always()));
    }
    awaitBoth(side);
    return side;
  }

  /**
   * Starts a voter. The port is chosen in advance, because the voter's configuration includes its
   * own address.
   */
  private MeasuredServer voter(Contender millrace) throws IOException, InterruptedException {
    int port = MeasuredServer.freePort();
    return new MeasuredServer(
        millrace.with("the voter", List.of()),
        List.of("--consensus-voters", "127.0.0.1:" + port, "--voter"),
        port);
  }

  private void alone(List<Side> sides) throws IOException, InterruptedException {
    Side side = new Side("Millrace alone", Form.SET);
    sides.add(side);
    side.servers.add(started(contest.millrace(), always()));
  }

  private void redis(List<Side> sides) throws IOException, InterruptedException {
    Side alone = new Side("Redis alone", Form.SET);
    sides.add(alone);
    alone.servers.add(started(contest.redis(), always()));
    Side side = new Side("Redis and a replica, with WAIT 1", Form.SET_WAIT);
    sides.add(side);
    side.servers.add(started(contest.redis(), always("--repl-diskless-sync-delay", "0")));
    String port = Integer.toString(side.servers.getFirst().port());
    side.servers.add(started(contest.redis(), always("--replicaof", "127.0.0.1", port)));
    try (PlainClient client = new PlainClient(side.servers.getFirst().port())) {
      await(side, () -> client.info("replication").toString().contains("state=online"));
    }
  }

  private void measure(Side side, boolean counts) throws IOException {
    ClosedLoop load =
        new ClosedLoop(
            side.servers.getFirst().port(),
            contest.connections(),
            side.commands(),
            side.form,
            VALUE_BYTES,
            Contest.randomKeys(KEYS));
    Measured measured = load.run(Long.MAX_VALUE / 2, Contest.nanos(seconds));
    if (counts) {
      side.rates.add(measured.requestsPerSecond() / side.commands());
      side.halves.add(measured.latency().getValueAtPercentile(50) / 1e3);
      side.slowest.add(measured.latency().getValueAtPercentile(99) / 1e3);
    }
  }

  /**
   * Kills the leader repeatedly and returns the sorted failover times. A failover ends when the
   * other node accepts a write.
   */
  private List<Double> killLeaders(Side group) throws IOException, InterruptedException {
    List<Double> times = new ArrayList<>();
    for (int i = 0; i < failovers; i++) {
      MeasuredServer leader = group.servers.get(0);
      MeasuredServer next = group.servers.get(1);
      long start = System.nanoTime();
      leader.process().destroyForcibly();
      await(group, () -> isWritten(next));
      times.add((System.nanoTime() - start) / 1e9);
      contest.say("failover %d of %d: %.2f s", i + 1, failovers, times.getLast());
      group.servers.set(0, next);
      group.servers.set(1, leader.killAndStart());
      awaitBoth(group);
    }
    return times.stream().sorted().toList();
  }

  private static boolean isWritten(MeasuredServer server) throws IOException {
    try (PlainClient client = new PlainClient(server.port())) {
      return client.answers(List.of(PlainClient.command("SET", "k", "v"))).contains("OK");
    }
  }

  /** Waits for a leader with an in-sync follower, and moves the leader to the front of the list. */
  private void awaitBoth(Side group) throws IOException, InterruptedException {
    await(
        group,
        () -> {
          for (int i = 0; i < 2; i++) {
            MeasuredServer node = group.servers.get(i);
            try (PlainClient client = new PlainClient(node.port())) {
              String told = client.info("consensus").toString();
              if (told.contains("state=leading") && told.contains("members=2")) {
                group.servers.remove(i);
                group.servers.addFirst(node);
                return true;
              }
            }
          }
          return false;
        });
  }

  /** A condition to poll for. */
  private interface Condition {
    boolean holds() throws IOException;
  }

  private void await(Side side, Condition condition) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + READY_NANOS_MAX;
    while (!condition.holds()) {
      if (System.nanoTime() > deadline) {
        throw new IOException(side.title + " did not become ready");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
