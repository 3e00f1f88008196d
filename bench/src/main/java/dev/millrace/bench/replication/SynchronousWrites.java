package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the cost of synchronous replication, where two nodes fsync a write before it is
 * acknowledged. The baselines are standalone servers, and a peer with a WAIT after each write. Also
 * measures the downtime after the leader is killed.
 *
 * <p>Owned by: the main thread.
 */
@Command(name = "voters", description = "Measure synchronous replication and the failover time.")
final class SynchronousWrites extends ReplicationCommand {
  private static final int VALUE_BYTES = 64;
  private static final long KEYS = 100_000;
  private static final List<String> ALWAYS =
      List.of("--appendonly", "yes", "--appendfsync", "always", "--save", "");

  @Option(names = "--rounds", description = "Number of rounds per measurement.")
  private int rounds = 7;

  @Option(names = "--seconds", description = "Duration of each round.")
  private double seconds = 3;

  @Option(names = "--failovers", description = "Number of leaders to kill.")
  private int failovers = 50;

  /** The server that clients write to, and what they send. */
  private record Setup(String title, int port, Form form) {}

  SynchronousWrites() {
    super("millrace", "redis7");
  }

  @Override
  protected void readOptions() {
    requirePositive("--rounds", "--seconds", "--failovers");
  }

  @Override
  protected String report() {
    String heading =
        "%d clients write %d bytes each, without pipelining, with appendfsync always; medians of %d"
            + " rounds. %d leaders were killed.";
    return table.markdown(format(heading, connections, VALUE_BYTES, rounds, failovers));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    try (Resources resources = new Resources()) {
      VoterGroup group = new VoterGroup(millrace(), resources);
      group.add(List.of(), ALWAYS);
      group.add(List.of(), ALWAYS);
      Setup voted = new Setup("Millrace, two nodes and a voter", group.leader().port(), Form.SET);
      Map<Setup, List<Figures>> runs = new LinkedHashMap<>(Map.of(voted, new ArrayList<>()));
      for (Contender each : lineup.all()) {
        int port = start(each, ALWAYS, resources).plainPort();
        runs.put(new Setup(each.title() + " alone", port, Form.SET), new ArrayList<>());
        if (lineup.runsPeer(each)) {
          runs.put(withReplica(each, resources), new ArrayList<>());
        }
      }
      for (int round = 0; round <= rounds; round++) {
        progress.println(round == 0 ? "warming up" : "round " + round + " of " + rounds);
        for (Map.Entry<Setup, List<Figures>> each : runs.entrySet()) {
          each.getValue().add(measure(each.getKey()));
        }
      }
      for (Map.Entry<Setup, List<Figures>> each : runs.entrySet()) {
        table.contender(each.getKey().title);
        table.put(Figures.medians(each.getValue().subList(1, rounds + 1)));
        if (each.getKey().equals(voted)) {
          killLeaders(group);
        }
      }
    }
  }

  private Setup withReplica(Contender peer, Resources resources)
      throws IOException, InterruptedException {
    RunningServer master =
        start(peer.with(List.of("--repl-diskless-sync-delay", "0")), ALWAYS, resources);
    resources.add(master.attach(master.startEmpty())::close);
    return new Setup(
        peer.title() + " and a replica, with WAIT 1", master.plainPort(), Form.SET_WAIT);
  }

  private Figures measure(Setup setup) throws IOException {
    int commands = setup.form == Form.SET_WAIT ? 2 : 1;
    Measured measured =
        new ClosedLoop(
                setup.port, connections, commands, setup.form, VALUE_BYTES, KeyDraw.uniform(KEYS))
            .run(Long.MAX_VALUE / 2, Time.nanos(seconds));
    return new Figures()
        .put("writes per second", measured.requestsPerSecond() / commands, 0)
        .put("p50, ms", measured.millisAt(50), 2)
        .put("p99, ms", measured.millisAt(99), 2);
  }

  private void killLeaders(VoterGroup group) throws IOException, InterruptedException {
    double[] times = new double[failovers];
    for (int i = 0; i < failovers; i++) {
      times[i] = group.failOver();
      progress.println(format("failover %d of %d: %.2f s", i + 1, failovers, times[i]));
    }
    table.decimal("from kill -9 to the next write, s", Quartiles.of(Arrays.stream(times)).median());
    table.decimal("longest failover, s", Arrays.stream(times).max().orElseThrow());
  }
}
