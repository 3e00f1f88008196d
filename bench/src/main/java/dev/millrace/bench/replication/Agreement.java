package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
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

  Agreement(Contender millrace) {
    contest = new Contest(millrace);
  }

  /**
   * One of the setups being compared: its servers, the requests to send, and the results. Clients
   * connect to the first server.
   */
  private static final class Setup {
    final String title;
    final Form form;
    final List<MeasuredServer> servers = new ArrayList<>();
    final List<Double> rates = new ArrayList<>();
    final List<Double> p50s = new ArrayList<>();
    final List<Double> p99s = new ArrayList<>();

    Setup(String title, Form form) {
      this.title = title;
      this.form = form;
    }

    /** The number of commands sent per write: 2 if a WAIT follows each SET, otherwise 1. */
    int commands() {
      return form == Form.SET_WAIT ? 2 : 1;
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--rounds", rounds);
    contest.requirePositive("--seconds", seconds);
    contest.requirePositive("--failovers", failovers);
    List<Setup> setups = new ArrayList<>();
    try {
      Setup group = voters(setups);
      standalone(setups);
      if (contest.contenders(contest.redis()).size() > 1) {
        redis(setups);
      }
      for (int round = -1; round < rounds; round++) {
        contest.log(round < 0 ? "warming up" : "round %d of %d", round + 1, rounds);
        for (Setup setup : setups) {
          measure(setup, round >= 0);
        }
      }
      Table table = new Table();
      for (Setup setup : setups) {
        table.contender(setup.title);
        table.count("writes per second", Math.round(Contest.median(setup.rates)));
        table.decimal("p50, ms", Contest.median(setup.p50s));
        table.decimal("p99, ms", Contest.median(setup.p99s));
        if (setup == group) {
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
      setups.forEach(setup -> setup.servers.forEach(MeasuredServer::close));
    }
  }

  private static List<String> fsyncAlways(String... more) {
    List<String> directives =
        new ArrayList<>(List.of("--appendonly", "yes", "--appendfsync", "always", "--save", ""));
    directives.addAll(List.of(more));
    return directives;
  }

  private MeasuredServer started(Contender contender, List<String> directives)
      throws IOException, InterruptedException {
    contest.log("%s: starting", contender.title());
    return new MeasuredServer(contender, List.of(), directives);
  }

  /**
   * Starts two data nodes and a voter. The result lists the leader first, then the follower, then
   * the voter.
   */
  private Setup voters(List<Setup> setups) throws IOException, InterruptedException {
    Setup setup = new Setup("Millrace, two nodes and a voter", Form.SET);
    setups.add(setup);
    Contender millrace = contest.millrace();
    MeasuredServer voter = voter(millrace);
    setup.servers.add(voter);
    for (int i = 0; i < 2; i++) {
      setup.servers.addFirst(
          started(
              millrace.with("a node", List.of("--consensus-voters", "127.0.0.1:" + voter.port())),
              fsyncAlways()));
    }
    awaitInSync(setup);
    return setup;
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

  private void standalone(List<Setup> setups) throws IOException, InterruptedException {
    Setup setup = new Setup("Millrace alone", Form.SET);
    setups.add(setup);
    setup.servers.add(started(contest.millrace(), fsyncAlways()));
  }

  private void redis(List<Setup> setups) throws IOException, InterruptedException {
    Setup standalone = new Setup("Redis alone", Form.SET);
    setups.add(standalone);
    standalone.servers.add(started(contest.redis(), fsyncAlways()));
    Setup setup = new Setup("Redis and a replica, with WAIT 1", Form.SET_WAIT);
    setups.add(setup);
    setup.servers.add(started(contest.redis(), fsyncAlways("--repl-diskless-sync-delay", "0")));
    String port = Integer.toString(setup.servers.getFirst().port());
    setup.servers.add(started(contest.redis(), fsyncAlways("--replicaof", "127.0.0.1", port)));
    try (PlainClient client = new PlainClient(setup.servers.getFirst().port())) {
      await(setup, () -> client.info("replication").toString().contains("state=online"));
    }
  }

  private void measure(Setup setup, boolean recorded) throws IOException {
    ClosedLoop load =
        new ClosedLoop(
            setup.servers.getFirst().port(),
            contest.connections(),
            setup.commands(),
            setup.form,
            VALUE_BYTES,
            Contest.randomKeys(KEYS));
    Measured measured = load.run(Long.MAX_VALUE / 2, Contest.nanos(seconds));
    if (recorded) {
      setup.rates.add(measured.requestsPerSecond() / setup.commands());
      setup.p50s.add(measured.latency().getValueAtPercentile(50) / 1e3);
      setup.p99s.add(measured.latency().getValueAtPercentile(99) / 1e3);
    }
  }

  /**
   * Kills the leader repeatedly and returns the sorted failover times. A failover ends when the
   * other node accepts a write.
   */
  private List<Double> killLeaders(Setup group) throws IOException, InterruptedException {
    List<Double> times = new ArrayList<>();
    for (int i = 0; i < failovers; i++) {
      MeasuredServer leader = group.servers.get(0);
      MeasuredServer next = group.servers.get(1);
      long start = System.nanoTime();
      leader.process().destroyForcibly();
      await(group, () -> acceptsWrite(next));
      times.add((System.nanoTime() - start) / 1e9);
      contest.log("failover %d of %d: %.2f s", i + 1, failovers, times.getLast());
      group.servers.set(0, next);
      group.servers.set(1, leader.killAndStart());
      awaitInSync(group);
    }
    return times.stream().sorted().toList();
  }

  private static boolean acceptsWrite(MeasuredServer server) throws IOException {
    try (PlainClient client = new PlainClient(server.port())) {
      return client.pipeline(List.of(PlainClient.command("SET", "k", "v"))).contains("OK");
    }
  }

  /** Waits for a leader with an in-sync follower, and moves the leader to the front of the list. */
  private void awaitInSync(Setup group) throws IOException, InterruptedException {
    await(
        group,
        () -> {
          for (int i = 0; i < 2; i++) {
            MeasuredServer node = group.servers.get(i);
            try (PlainClient client = new PlainClient(node.port())) {
              String info = client.info("consensus").toString();
              if (info.contains("state=leading") && info.contains("members=2")) {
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

  private void await(Setup setup, Condition condition) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + READY_NANOS_MAX;
    while (!condition.holds()) {
      if (System.nanoTime() > deadline) {
        throw new IOException(setup.title + " did not become ready");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
