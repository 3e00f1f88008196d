package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ThreadTimes;
import dev.millrace.bench.servers.ThrottledVolume;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures follower reads, and the effect of a slow follower on writes, with three nodes and a
 * voter.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "followers",
    description = "Measure reads on a follower, and writes beside a slow follower.")
final class Followers extends ReplicationCommand {

  private static final int VALUE_BYTES = 64;
  private static final long KEYS = 10_000;
  private static final long SLOW_FSYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final List<String> SETTINGS = List.of("--consensus-follower-reads", "yes");

  @Option(names = "--rounds", description = "Number of rounds per measurement.")
  private int rounds = 7;

  @Option(names = "--seconds", description = "Duration of each round.")
  private double seconds = 1;

  @Option(names = "--settle-seconds", description = "Unmeasured load before each measurement.")
  private double settleSeconds = 10;

  @Option(names = "--cc", description = "The C compiler.")
  private String compiler = "cc";

  /** One column of the table. */
  private record Setup(
      String title, MeasuredServer server, Form form, int clients, double settleSeconds) {}

  Followers() {
    super("millrace");
  }

  @Override
  protected void readOptions() {
    requirePositive("--rounds", "--seconds", "--settle-seconds");
    requireServers(1);
  }

  @Override
  protected String report() {
    String heading = "Three nodes and a voter; %d clients, no pipeline; medians of %d rounds.";
    return table.markdown(format(heading, connections, rounds));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    try (ThrottledVolume volume = new ThrottledVolume(compiler);
        Resources resources = new Resources()) {
      VoterGroup group = new VoterGroup(millrace(), resources);
      MeasuredServer leader = group.add(List.of(), SETTINGS);
      MeasuredServer follower = group.add(List.of(), SETTINGS);
      group.add(volume.prepare(), SETTINGS);
      resources
          .add(new PlainClient(leader.port()))
          .fill(KEYS, ValueDraw.incompressible(VALUE_BYTES));
      for (int clients : List.of(1, connections)) {
        String title = clients == 1 ? "reads by one client" : "reads by many clients";
        compare(
            leader,
            new Setup(title + " on the leader", leader, Form.GET, clients, settleSeconds / 2),
            new Setup(title + " on a follower", follower, Form.GET, clients, settleSeconds));
      }
      compare(
          leader,
          new Setup("writes, three healthy nodes", leader, Form.SET, connections, settleSeconds));
      volume.throttle(SLOW_FSYNC_NANOS, 0);
      String slow = "writes, one follower with 100 ms more for each fsync";
      compare(leader, new Setup(slow, leader, Form.SET, connections, settleSeconds));
      if (volume.delayedFsyncs() == 0) {
        throw new IOException("no fsync of the slow follower was delayed");
      }
    }
  }

  /** The setups take turns in each round. */
  private void compare(MeasuredServer leader, Setup... setups) throws IOException {
    Map<Setup, List<Figures>> turns = new LinkedHashMap<>();
    for (Setup setup : setups) {
      progress.println(setup.title);
      var _ = turn(leader, setup, setup.settleSeconds);
    }
    for (int round = 0; round < rounds; round++) {
      for (Setup setup : setups) {
        turns.computeIfAbsent(setup, _ -> new ArrayList<>()).add(turn(leader, setup, seconds));
      }
    }
    turns.forEach((setup, runs) -> {
      table.contender(setup.title);
      table.put(Figures.medians(runs));
    });
  }

  private static Figures turn(MeasuredServer leader, Setup setup, double duration)
      throws IOException {
    ClosedLoop load =
        new ClosedLoop(
            setup.server.port(), setup.clients, 1, setup.form, VALUE_BYTES, KeyDraw.uniform(KEYS));
    long pid = leader.process().pid();
    ThreadTimes before = new ThreadTimes(pid);
    Measured measured = load.run(Long.MAX_VALUE / 2, Time.nanos(duration));
    Run run = new Run(measured.requests(), measured.nanos(), 0);
    Sample sample = new Sample(run, new ThreadTimes(pid).since(before));
    return new Figures()
        .put("p50, µs", measured.millisAt(50) * 1e3, 0)
        .put("requests per second", sample.requestsPerSecond(), 0)
        .put("leader's CPU time per request, µs", sample.cpuMicros(), 2);
  }
}
