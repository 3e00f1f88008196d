package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.bench.servers.ThrottledVolume;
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
 * Measures follower reads, and the effect of a slow follower on writes, with three nodes and a
 * voter.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "followers",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure reads on a follower, and writes beside a slow follower.")
final class Followers implements Callable<Integer> {
  private static final int NODES = 3;
  private static final int VALUE_BYTES = 64;
  private static final long KEYS = 10_000;
  private static final long SLOW_FSYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long READY_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  @Option(names = "--rounds", description = "Number of rounds per measurement.", defaultValue = "7")
  private int rounds = 7;

  @Option(names = "--seconds", description = "Duration of each round.", defaultValue = "1")
  private double seconds = 1;

  @Option(
      names = "--settle-seconds",
      description = "Unmeasured load before each measurement.",
      defaultValue = "10")
  private double settleSeconds = 10;

  @Option(names = "--cc", description = "The C compiler.", defaultValue = "cc")
  private String compiler = "cc";

  @Mixin private final Contest contest;

  private final List<MeasuredServer> servers = new ArrayList<>();
  private final Table table = new Table();

  /** The result of one load run, with the leader's CPU time per request. */
  private record Turn(double p50Micros, double perSecond, double leaderMicros) {}

  Followers(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--rounds", rounds);
    contest.requirePositive("--seconds", seconds);
    contest.requirePositive("--settle-seconds", settleSeconds);
    try (ThrottledVolume volume = new ThrottledVolume(compiler)) {
      int port = MeasuredServer.freePort();
      List<String> voters = List.of("--consensus-voters", "127.0.0.1:" + port);
      List<String> asVoter = List.of(voters.getFirst(), voters.getLast(), "--voter");
      servers.add(
          new MeasuredServer(contest.millrace().with("the voter", asVoter), List.of(), port));
      for (int i = 1; i <= NODES; i++) {
        Contender node = contest.millrace().with("node " + i, voters);
        List<String> prefix = i == NODES ? volume.prepare() : List.of();
        servers.add(
            contest.startWithDefaults(node, prefix, List.of("--consensus-follower-reads", "yes")));
        awaitMembers(servers.getLast(), i);
      }
      try (PlainClient client = new PlainClient(leader().port())) {
        contest.fill(leader(), client, KEYS, VALUE_BYTES);
      }
      compareReads("reads by one client", 1);
      compareReads("reads by many clients", contest.connections());
      measureWrites("writes, three healthy nodes");
      volume.throttle(SLOW_FSYNC_NANOS, 0);
      measureWrites("writes, one follower with 100 ms more for each fsync");
      if (volume.delayedFsyncs() == 0) {
        throw new IOException("no fsync of the slow follower was delayed");
      }
      contest.print(
          table.markdown(
              String.format(
                  Locale.ROOT,
                  "Three nodes and a voter; %d clients, no pipeline; medians of %d rounds.",
                  contest.connections(),
                  rounds)));
      return 0;
    } finally {
      servers.reversed().forEach(MeasuredServer::close);
    }
  }

  private MeasuredServer leader() {
    return servers.get(1);
  }

  private static void awaitMembers(MeasuredServer node, int members)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + READY_NANOS_MAX;
    try (PlainClient client = new PlainClient(node.port())) {
      while (client.info("consensus", "consensus_in_sync") == 0
          || client.info("consensus", "consensus_members") < members) {
        if (System.nanoTime() > deadline) {
          throw new IOException(node.contender().title() + " did not become an in-sync replica");
        }
        TimeUnit.MILLISECONDS.sleep(50);
      }
    }
  }

  private void compareReads(String title, int clients) throws IOException {
    contest.log("%s", title);
    MeasuredServer follower = servers.get(2);
    Turn _ = turn(leader(), Form.GET, clients, settleSeconds / 2);
    Turn _ = turn(follower, Form.GET, clients, settleSeconds);
    List<Turn> onLeader = new ArrayList<>();
    List<Turn> onFollower = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      onLeader.add(turn(leader(), Form.GET, clients, seconds));
      onFollower.add(turn(follower, Form.GET, clients, seconds));
    }
    report(title + " on the leader", onLeader);
    report(title + " on a follower", onFollower);
  }

  private void measureWrites(String title) throws IOException {
    contest.log("%s", title);
    Turn _ = turn(leader(), Form.SET, contest.connections(), settleSeconds);
    List<Turn> turns = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      turns.add(turn(leader(), Form.SET, contest.connections(), seconds));
    }
    report(title, turns);
  }

  private Turn turn(MeasuredServer server, Form form, int clients, double duration)
      throws IOException {
    ClosedLoop load =
        new ClosedLoop(server.port(), clients, 1, form, VALUE_BYTES, Contest.randomKeys(KEYS));
    long pid = leader().process().pid();
    ThreadTimes before = new ThreadTimes(pid);
    Measured measured = load.run(Long.MAX_VALUE / 2, Contest.nanos(duration));
    long nanos =
        new ThreadTimes(pid).since(before).values().stream().mapToLong(Long::longValue).sum();
    return new Turn(
        measured.latency().getValueAtPercentile(50),
        measured.requestsPerSecond(),
        nanos / 1e3 / measured.requests());
  }

  private void report(String title, List<Turn> turns) {
    table.contender(title);
    table.count(
        "p50, µs", Math.round(Contest.median(turns.stream().map(Turn::p50Micros).toList())));
    table.count(
        "requests per second",
        Math.round(Contest.median(turns.stream().map(Turn::perSecond).toList())));
    table.decimal(
        "leader's CPU time per request, µs",
        Contest.median(turns.stream().map(Turn::leaderMicros).toList()));
  }
}
