package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.Programs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures Millrace's Java heap allocation per command and thread under steady load, using the
 * per-thread counters of {@code jcmd Thread.print -e}.
 */
@Command(
    name = "bench/allocation",
    description = "Measure how much each command allocates on Millrace's Java heap.")
public final class Allocation extends ComparisonCommand {
  private static final int CONNECTIONS = 50;
  private static final int VALUE_BYTES = 64;

  private static final double REPORTED_BYTES_MIN = 0.01;
  private static final Pattern THREAD =
      Pattern.compile("^\"([^\"]+)\".* allocated=([0-9.]+)([KMG]?)", Pattern.MULTILINE);

  @Option(names = "--tests", split = ",", description = "The workloads to run.")
  private List<String> tests = List.of("set", "get");

  @Option(names = "--pipelines", split = ",", description = "Pipeline depths.")
  private List<Integer> pipelines = List.of(1, 16, 64);

  @Option(
      names = "--requests",
      description =
          "Requests per workload at pipeline 1; up to eight times as many with deeper pipelines.")
  private long requests = 400_000;

  @Option(names = "--keys", description = "Number of distinct keys.")
  private long keys = 100_000;

  private final List<String> rows = new ArrayList<>();

  public Allocation() {
    super("millrace");
  }

  @Override
  protected void readOptions() {
    requireServers(1);
    tests.forEach(Form::named);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    KeyDraw draw = KeyDraw.uniform(keys);
    try (Resources resources = new Resources()) {
      RunningServer server =
          start(lineup.all().getFirst(), Durability.EVERYSEC.directives(), resources);
      for (Form form : tests.stream().map(Form::named).toList()) {
        for (int pipeline : pipelines) {
          ClosedLoop load =
              new ClosedLoop(server.plainPort(), CONNECTIONS, pipeline, form, VALUE_BYTES, draw);
          long commands = RoundOptions.scaled(requests, pipeline);
          // The first run is JIT warm-up.
          load.run(commands);
          Map<String, Long> before = allocatedBytes(server);
          load.run(commands);
          rows.add(
              form + ", pipeline " + pipeline + cells(before, allocatedBytes(server), commands));
          progress.println(rows.getLast());
        }
      }
    }
  }

  @Override
  protected String report() {
    return Markdown.table("Java heap", "workload | bytes per command | allocated by", rows);
  }

  /** Total bytes allocated by each live thread, to kilobyte precision. */
  private static Map<String, Long> allocatedBytes(RunningServer server) throws IOException {
    String jcmd = System.getProperty("java.home") + "/bin/jcmd";
    String pid = Long.toString(server.facts().pid());
    String dump = Programs.output(new ProcessBuilder(jcmd, pid, "Thread.print", "-e"));
    Map<String, Long> found = new TreeMap<>();
    Matcher thread = THREAD.matcher(dump);
    while (thread.find()) {
      long unit = thread.group(3).isEmpty() ? 1 : 1L << 10 * (1 + "KMG".indexOf(thread.group(3)));
      double units = Double.parseDouble(thread.group(2));
      found.merge(thread.group(1), (long) (units * unit), Long::sum);
    }
    return found;
  }

  private static String cells(Map<String, Long> before, Map<String, Long> after, long commands) {
    Map<String, Double> bytes = new TreeMap<>();
    after.forEach((name, total) ->
        bytes.put(name, (double) (total - before.getOrDefault(name, 0L)) / commands));
    double sum = bytes.values().stream().mapToDouble(Double::doubleValue).sum();
    return format(" | %.2f | %s", sum, Markdown.largestFirst(bytes, REPORTED_BYTES_MIN));
  }
}
