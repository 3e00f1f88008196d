package dev.millrace.bench.sidebyside;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures Millrace's Java heap allocation per command and thread under steady load, using the
 * per-thread counters of {@code jcmd Thread.print -e}.
 */
@Command(
    name = "bench/allocation",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure how much each command allocates on Millrace's Java heap.")
@SuppressWarnings("NullAway.Init") // picocli initializes the option fields
public final class Allocation implements Callable<Integer> {
  private static final int CONNECTIONS = 50;
  private static final int VALUE_BYTES = 64;
  private static final long SEED = 2026;
  private static final double REPORTED_BYTES_MIN = 0.01;
  private static final Pattern THREAD =
      Pattern.compile("^\"([^\"]+)\".* allocated=([0-9.]+)([KMG]?)", Pattern.MULTILINE);

  @Option(
      names = "--tests",
      split = ",",
      description = "The workloads to run.",
      defaultValue = "set,get")
  private List<String> tests;

  @Option(
      names = "--pipelines",
      split = ",",
      description = "Pipeline depths.",
      defaultValue = "1,16,64")
  private List<Integer> pipelines;

  @Option(
      names = "--requests",
      description =
          "Requests per workload at pipeline 1; up to eight times as many with deeper pipelines.",
      defaultValue = "400000")
  private long requests;

  @Option(names = "--keys", description = "Number of distinct keys.", defaultValue = "100000")
  private long keys;

  private final PrintWriter progress = new PrintWriter(System.err, true, StandardCharsets.UTF_8);

  /** Runs the measurement. */
  public static void main(String[] arguments) {
    System.exit(new CommandLine(new Allocation()).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    StringBuilder table = new StringBuilder();
    table.append(Markdown.head("workload | bytes per command | allocated by"));
    KeyDraw draw = KeyDraw.uniform(keys, new SplittableRandom(SEED));
    try (MeasuredServer server =
        new MeasuredServer(Contender.millrace(), List.of(), Durability.EVERYSEC.directives())) {
      for (String test : tests) {
        for (int pipeline : pipelines) {
          Form form = Form.named(test);
          String title = form + ", pipeline " + pipeline;
          progress.println(title);
          ClosedLoop load =
              new ClosedLoop(server.port(), CONNECTIONS, pipeline, form, VALUE_BYTES, draw);
          long commands = RoundOptions.scaled(requests, pipeline);
          // The first run is JIT warm-up.
          load.run(commands);
          Map<String, Long> before = allocatedBytes(server);
          load.run(commands);
          table.append(row(title, before, allocatedBytes(server), commands));
        }
      }
    }
    System.out.print(table);
    return 0;
  }

  /** Total bytes allocated by each live thread, to kilobyte precision. */
  private static Map<String, Long> allocatedBytes(MeasuredServer server)
      throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process process =
        new ProcessBuilder(
                jcmd.toString(), Long.toString(server.facts().pid()), "Thread.print", "-e")
            .redirectErrorStream(true)
            .start();
    String dump;
    try (var output = process.getInputStream()) {
      dump = new String(output.readAllBytes(), StandardCharsets.UTF_8);
    }
    if (process.waitFor() != 0) {
      throw new IOException(jcmd + " failed: " + dump);
    }
    Map<String, Long> found = new TreeMap<>();
    Matcher thread = THREAD.matcher(dump);
    while (thread.find()) {
      long unit = thread.group(3).isEmpty() ? 1 : 1L << 10 * (1 + "KMG".indexOf(thread.group(3)));
      double units = Double.parseDouble(thread.group(2));
      found.merge(thread.group(1), (long) (units * unit), Long::sum);
    }
    return found;
  }

  private static String row(
      String title, Map<String, Long> before, Map<String, Long> after, long commands) {
    record Share(String thread, double bytes) {}
    List<Share> shares = new ArrayList<>();
    double sum = 0;
    for (Map.Entry<String, Long> thread : after.entrySet()) {
      long grown = thread.getValue() - before.getOrDefault(thread.getKey(), 0L);
      shares.add(new Share(thread.getKey(), (double) grown / commands));
      sum += (double) grown / commands;
    }
    shares.removeIf(share -> share.bytes < REPORTED_BYTES_MIN);
    shares.sort(Comparator.comparingDouble(Share::bytes).reversed());
    StringBuilder byThread = new StringBuilder();
    for (Share share : shares) {
      byThread
          .append(byThread.isEmpty() ? "" : ", ")
          .append(String.format(Locale.ROOT, "%s %.2f", share.thread, share.bytes));
    }
    return Markdown.row("%s | %.2f | %s", title, sum, byThread);
  }
}
